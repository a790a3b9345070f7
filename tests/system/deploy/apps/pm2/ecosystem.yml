apps:
  - script: pm2/app.cjs
    {setting}
