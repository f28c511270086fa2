import{browserFiles as e,files as r,memoryFiles as o}from"../../../static/elements/modules/client.js";export{e as browserFiles,r as files,o as memoryFiles};
