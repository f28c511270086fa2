import{browserFiles,files,memoryFiles}from"../../../static/elements/modules/client.js";export{browserFiles,files,memoryFiles};
