using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Cli;

/// <summary>Prepares the process, and runs its command line.</summary>
internal static class EntryPoint
{
    /// <summary>Explains a failure that precedes the command, as <see cref="CliHost"/> does for the command.</summary>
    public static int Run(string[] args)
    {
        try
        {
            RequireCurrentDirectory();
            return Start(args);
        }
        catch (Exception e)
        {
            var (exitCode, message) = CliHost.Explain(args, e, CancellationToken.None);
            Console.Error.WriteLine(message);
            return exitCode;
        }
    }

    private static void RequireCurrentDirectory()
    {
        try
        {
            _ = Environment.CurrentDirectory;
        }
        catch (FileNotFoundException)
        {
            throw new UsageException("the current directory no longer exists; change to another one");
        }
    }

    private static int Start(string[] args)
    {
        if ((DirectoryOwner.Become() ?? FileHandles.Complaint(FileHandles.Allowed)) is { } complaint)
        {
            Console.Error.WriteLine(complaint);
            return ExitCodes.Usage;
        }

        return CliHost.MainAsync(args).GetAwaiter().GetResult();
    }
}
