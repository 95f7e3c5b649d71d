using Testbed.Harness;
using Testbed.Harness.Cli;

if ((DirectoryOwner.Become() ?? FileHandles.Complaint(FileHandles.Allowed)) is { } complaint)
{
    Console.Error.WriteLine(complaint);
    return ExitCodes.Usage;
}

return await CliHost.MainAsync(args);
