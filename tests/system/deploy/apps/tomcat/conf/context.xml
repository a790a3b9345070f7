<Context {setting}/>
