using System.Runtime.CompilerServices;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Usage;

namespace Testbed.Harness.Cli;

/// <summary>Prepares the process, and runs its command line.</summary>
internal static class EntryPoint
{
    // Inlining would load the engine even if the precompiled copy runs the command.
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static int Run(string[] args)
    {
        if ((DirectoryOwner.Become() ?? FileHandles.Complaint(FileHandles.Allowed)) is { } complaint)
        {
            Console.Error.WriteLine(complaint);
            return ExitCodes.Usage;
        }

        return CliHost.MainAsync(args).GetAwaiter().GetResult();
    }

    /// <summary>Returns null, and has no effect, if the command line may measure something.</summary>
    public static int? RunUnlessMeasuring(string[] args) => CliHost.MayMeasure(args) ? null : Run(args);
}
