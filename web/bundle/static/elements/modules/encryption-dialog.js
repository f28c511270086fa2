import{openEncryptionDialog}from"./shared-encryption-dialog.js";import"./elements.js";import"./client.js";export{openEncryptionDialog};
