using System.CommandLine;
using System.CommandLine.Invocation;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Kubernetes;
using Testbed.Harness.Machine.Usage;
using Testbed.Harness.Options;
using Testbed.Harness.Stores.Redaction;
using Testbed.Injectors;
using Testbed.Results;

namespace Testbed.Harness.Cli;

/// <summary>Runs a command line and returns its exit code. All exceptions are turned into messages here.</summary>
internal static class CliHost
{
    private static readonly ParserConfiguration Parsing = new() { EnablePosixBundling = false };

    /// <summary>The process entry point. Sets up the console and the signal handlers.</summary>
    public static async Task<int> MainAsync(string[] args)
    {
        var output = new SurvivingWriter(
            Console.IsOutputRedirected ? Utf8Writer(Console.OpenStandardOutput()) : Console.Out);
        Console.SetOut(new FilteredWriter(output));
        Console.SetError(new FilteredWriter(new SurvivingWriter(
            Console.IsErrorRedirected ? Utf8Writer(Console.OpenStandardError()) : Console.Error)));
        using var stop = new CancellationTokenSource();
        var requests = new StopRequests(TimeProvider.System);
        void OnSignal(PosixSignalContext signal)
        {
            signal.Cancel = true;
            var request = requests.OnSignal();
            if (request == StopRequest.Duplicate)
            {
                return;
            }

            if (request == StopRequest.Orderly)
            {
                // A series of runs may have left a progress line unfinished.
                Console.Error.WriteLine();
                Console.Error.WriteLine("interrupted: shutting down gracefully; interrupt again to exit immediately");
                _ = Task.Run(stop.Cancel);
                return;
            }

            // Skip cleanup. Child processes exit when their standard input closes, and the reaper kills the rest.
            // Containers are left behind.
            Console.Error.WriteLine(
                "exited without cleanup; remove any leftover containers with: harness cluster prune (for Pods, add "
                    + "--cluster kubernetes)");
            Environment.Exit(ExitCodes.Interrupted);
        }

        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal);
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnSignal);
        await using var containers = new Docker.Attached.UserContainers();
        var exitCode = await RunAsync(CliContext.OfProcess(args) with { UserContainers = containers }, stop.Token);
        if (output.Failure is not { } failure)
        {
            return exitCode;
        }

        Console.Error.WriteLine("cannot write to standard output: " + failure);
        return exitCode == ExitCodes.Ok ? ExitCodes.Void : exitCode;
    }

    /// <summary>Parses and executes the command line. Never throws.</summary>
    public static async Task<int> RunAsync(CliContext context, CancellationToken cancel)
    {
        PasswordFilter.Begin();
        foreach (var (index, argument) in context.Argv.Index())
        {
            PasswordFilter.LearnFrom(argument, ShellPasswords.IsCommand(context.Argv, index));
        }

        context = context with { Out = new FilteredWriter(context.Out), Error = new FilteredWriter(context.Error) };
        try
        {
            var root = CommandTree.CreateFor(context);
            var args = context.Argv.Count == 0 ? ["--help"] : WithPropertyFiles(context.Argv);
            var parse = root.Parse(args, Parsing);
            if (UsageErrors.Stray(parse, args) is { } stray)
            {
                return Usage(context, stray);
            }

            if (parse.Errors.Count > 0 && parse.Action is null or ParseErrorAction)
            {
                return Usage(context, UsageErrors.Lines(parse));
            }

            var invocation = new InvocationConfiguration
            {
                Output = context.Out,
                Error = context.Error,
                EnableDefaultExceptionHandler = false,
                ProcessTerminationTimeout = null,
            };
            return await parse.InvokeAsync(invocation, cancel);
        }
        catch (Exception e)
        {
            return Explain(context, e, cancel);
        }
    }

    /// <summary>Returns false for help, the version, a dry run and a command line that cannot be parsed.</summary>
    public static bool MayMeasure(IReadOnlyList<string> argv)
    {
        // A response file may be a pipe, which can be read only once.
        if (argv.Any(word => word.StartsWith('@')))
        {
            return true;
        }

        var context = new CliContext { Out = TextWriter.Null, Error = TextWriter.Null, Argv = argv };
        var args = WithPropertyFiles(argv);
        var parse = CommandTree.CreateFor(context).Parse(args, Parsing);
        var command = parse.CommandResult.Command;
        if (parse.Errors.Count > 0 || parse.Action != command.Action || UsageErrors.Stray(parse, args) is not null)
        {
            return false;
        }

        return command.Options.OfType<Option<bool>>()
            .All(option => option.Name != Flags.DryRun.Name || !parse.GetValue(option));
    }

    /// <summary>YCSB takes several files with -P. The first is the workload, and the others add properties.</summary>
    private static List<string> WithPropertyFiles(IReadOnlyList<string> args)
    {
        List<string> words = [.. args];
        if (words.Count < 2)
        {
            // Initializing the flags would double the time of --help.
            return words;
        }

        var options = args.TakeWhile(word => word != "--").Index();
        foreach (var (index, _) in options.Where(word => word.Item == Flags.Workload.Alias).Skip(1))
        {
            words[index] = Flags.PropertyFiles.Name;
        }

        return words;
    }

    /// <summary>
    /// Creates a UTF-8 writer. On Windows, redirected output would otherwise use the console's code page, which lacks
    /// most characters.
    /// </summary>
    private static TextWriter Utf8Writer(Stream stream) =>
        TextWriter.Synchronized(new StreamWriter(stream, new UTF8Encoding(false)) { AutoFlush = true });

    private static int Explain(CliContext context, Exception e, CancellationToken cancel)
    {
        switch (e)
        {
            case UsageException or FaultPlanException:
                return Usage(context, [e.Message]);
            case OperationCanceledException when cancel.IsCancellationRequested:
                context.Error.WriteLine("interrupted");
                return ExitCodes.Interrupted;
            case ClusterStartException:
                context.Error.WriteLine("the cluster did not start: " + e.Message);
                return ExitCodes.Void;
            case NodeControlException or AttachException or KubeException:
                context.Error.WriteLine(e.Message);
                return ExitCodes.Void;
            case ResultsException { IsDisk: false }:
                return Usage(context, [e.Message]);
            case ResultsException or IOException or UnauthorizedAccessException:
                context.Error.WriteLine(FirstLine(e.Message));
                return ExitCodes.Void;
            default:
                context.Error.WriteLine(
                    $"this is a bug in the harness: {FirstLine(e.Message)}; the stack trace is "
                        + $"in {WriteTrace(context, e)}");
                return ExitCodes.Bug;
        }
    }

    private static int Usage(CliContext context, IReadOnlyList<string> lines)
    {
        foreach (var line in lines.SelectMany(text => text.Split('\n')))
        {
            context.Error.WriteLine(line);
        }

        return ExitCodes.Usage;
    }

    private static string WriteTrace(CliContext context, Exception e)
    {
        var name = string.Create(
            CultureInfo.InvariantCulture,
            $"testbed-bug-{DateTime.UtcNow:yyyyMMdd-HHmmss}-{Environment.ProcessId}.txt");
        var path = Path.Combine(Path.GetTempPath(), name);
        try
        {
            File.WriteAllText(path, OutputFilter.Apply($"harness {string.Join(' ', context.Argv)}\n{e}\n"));
            return path;
        }
        catch (Exception io) when (io is IOException or UnauthorizedAccessException)
        {
            return "(could not be written)";
        }
    }

    private static string FirstLine(string text) => text.Split('\n')[0].TrimEnd('\r');
}
