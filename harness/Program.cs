using Testbed.Harness.Cli;

return EntryPoint.Run(args);
