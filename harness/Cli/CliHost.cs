using System.CommandLine;
using System.CommandLine.Invocation;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Testbed.Clients;
using Testbed.Evaluation;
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
        await using var pods = new Kubernetes.Attached.UserPods(
            line => Console.Error.WriteLine(TableLayout.Printable(line)));
        var context = CliContext.OfProcess(args) with { UserContainers = containers, UserPods = pods };
        var exitCode = await RunAsync(context, stop.Token);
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
        Redactor.Begin(context.Argv);
        context = context with { Out = new FilteredWriter(context.Out), Error = new FilteredWriter(context.Error) };
        JUnitFile? junit = null;
        try
        {
            var root = CommandTree.CreateFor(context);
            var args = context.Argv.Count == 0 ? ["--help"] : WithPropertyFiles(context.Argv);
            var parse = root.Parse(args, Parsing);
            junit = JUnitFile.Of(parse, context);
            junit?.Begin();
            if (UsageErrors.Stray(parse, args) is { } stray)
            {
                throw new UsageException(string.Join('\n', stray));
            }

            if (parse.Errors.Count > 0 && parse.Action is null or ParseErrorAction)
            {
                throw new UsageException(string.Join('\n', UsageErrors.Lines(parse)));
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
            var (exitCode, message) = Explain(context.Argv, e, cancel);
            var lines = exitCode == ExitCodes.Usage ? PrintableLines(message, context.Argv) : [message];
            Array.ForEach(lines, context.Error.WriteLine);
            junit?.Fail(exitCode, string.Join('\n', lines));
            return exitCode;
        }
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

    public static (int ExitCode, string Message) Explain(
        IReadOnlyList<string> argv, Exception e, CancellationToken cancel) =>
        e switch
        {
            UsageException or FaultPlanException or ExternalClientException => (ExitCodes.Usage, e.Message),
            OperationCanceledException when cancel.IsCancellationRequested => (ExitCodes.Interrupted, "interrupted"),
            ClusterStartException => (ExitCodes.Void, "the cluster did not start: " + e.Message),
            NodeControlException or AttachException or KubeException => (ExitCodes.Void, e.Message),
            ResultsException { IsDisk: false } => (ExitCodes.Usage, e.Message),
            ResultsException or IOException or UnauthorizedAccessException => (ExitCodes.Void, FirstLine(e.Message)),
            OutOfMemoryException =>
                (ExitCodes.Void, "the harness ran out of memory; give it more, or use a smaller input or load"),
            _ => (ExitCodes.Bug,
                $"this is a bug in the harness: {FirstLine(e.Message)}; the stack trace is in {WriteTrace(argv, e)}"),
        };

    /// <summary>A usage error has a line for each mistake, and may quote any character of the user's.</summary>
    private static string[] PrintableLines(string message, IReadOnlyList<string> argv)
    {
        // Passwords are hidden first, since a changed one would not be recognized.
        var text = OutputFilter.Apply(message);
        var mayQuoteBreak = argv.Any(word => word.Contains('\n', StringComparison.Ordinal));
        return Array.ConvertAll(mayQuoteBreak ? [text] : text.Split('\n'), TableLayout.Printable);
    }

    private static string WriteTrace(IReadOnlyList<string> argv, Exception e)
    {
        var name = string.Create(
            CultureInfo.InvariantCulture,
            $"testbed-bug-{DateTime.UtcNow:yyyyMMdd-HHmmss}-{Environment.ProcessId}.txt");
        var path = Path.Combine(Path.GetTempPath(), name);
        try
        {
            File.WriteAllText(path, OutputFilter.Apply($"harness {string.Join(' ', argv)}\n{e}\n"));
            return path;
        }
        catch (Exception io) when (io is IOException or UnauthorizedAccessException)
        {
            return "(could not be written)";
        }
    }

    private static string FirstLine(string text) => text.Split('\n')[0].TrimEnd('\r');
}
