using System.Diagnostics;
using Testbed.Harness.Systems;
using Testbed.Reports;

namespace Testbed.Harness.Clusters.Processes;

internal static class NodeProgram
{
    /// <summary>Tells a node which cluster it belongs to; nodes that do not know it ignore it.</summary>
    private const string ClusterVariable = "TESTBED_CLUSTER";

    // The sockets and pipes for debuggers stay in the temporary directory when a process is killed. Who wants to
    // look into a node sets the variable to 1.
    private const string DiagnosticsVariable = "DOTNET_EnableDiagnostics";

    // Ctrl-C on a terminal goes to the whole foreground group. The nodes ignore it (an ignored signal stays
    // ignored across exec), so that an interrupted run still has a cluster to drain against. Output goes
    // straight to the file: no pump to lose lines.
    private const string Script = "log=$1; shift; trap '' INT HUP; exec \"$@\" 2>>\"$log\"";

    /// <summary>
    /// The command of a system's nodes: what it names, or else our node program as <see
    /// cref="Command(string?)"/> finds it.
    /// </summary>
    public static IReadOnlyList<string> Command(SystemDescription system, string? given) =>
        system.WithProgram(given).Program is { } program ? [program] : Command(given);

    /// <summary>
    /// The command of our node program: the one given, or the one built next to the harness.
    /// </summary>
    public static IReadOnlyList<string> Command(string? given) =>
        given is null ? In(DirectoryOf("node"), "testbed-node")
        : File.Exists(given) ? Runnable(Path.GetFullPath(given))
        : throw new ClusterStartException($"the node program {given} does not exist");

    /// <summary>Where a Testbed program lies next to the harness.</summary>
    public static string DirectoryOf(string program) =>
        ForThisPlatform(Path.Combine(AppContext.BaseDirectory, program));

    /// <summary>
    /// A package for all platforms has, in a directory of its own, what was built with ReadyToRun for the one that
    /// made it. There it comes first.
    /// </summary>
    internal static string ForThisPlatform(string directory) =>
        Path.Combine(directory, OwnPlatform.Name) is var own && Directory.Exists(own) ? own : directory;

    /// <summary>The command of a Testbed program that lies in a directory.</summary>
    public static IReadOnlyList<string> In(string directory, string name)
    {
        var program = Path.Combine(directory, OwnPlatform.ProgramFile(name));
        var library = Path.Combine(directory, name + ".dll");
        var there = File.Exists(program);
        return there && StartRights.Ensure(program) ? [program]
            : File.Exists(library) ? Runnable(library)
            : there ? [StartRights.Copy(program, UserDirectories.Cache)]
            : throw new ClusterStartException(
                $"the program {name} is not in {directory}; build the solution first");
    }

    /// <summary>
    /// How to start a command with its output in a file, and with a <see cref="ProcessMark"/>.
    /// </summary>
    /// <param name="answers">Its standard output carries answers, so only standard error goes to the file.</param>
    public static ProcessStartInfo StartInfo(
        IReadOnlyList<string> command, string logFile, bool tied, string? cluster = null, string? mark = null,
        bool answers = false)
    {
        // The limit on file locks is -w to dash and -x to bash.
        var marking = mark is null || !OperatingSystem.IsLinux() ? ""
            : $"{{ ulimit -S -w {mark} || ulimit -S -x {mark}; }} 2>/dev/null; ";
        var script = marking + Script + (answers ? "" : " >&2") + (tied ? "" : " </dev/null");
        var info = OperatingSystem.IsWindows()
            ? OnWindows(command, logFile, tied)
            : new("/bin/sh", ["-c", script, "testbed-node", logFile, .. command]) { RedirectStandardOutput = answers };
        (info.RedirectStandardInput, info.WorkingDirectory) = (tied, Path.GetDirectoryName(logFile) ?? "/");
        info.Environment.TryAdd(DiagnosticsVariable, "0");
        if (cluster is not null)
        {
            info.Environment[ClusterVariable] = cluster;
        }

        return info;
    }

    private static ProcessStartInfo OnWindows(IReadOnlyList<string> command, string logFile, bool tied)
    {
        if (tied)
        {
            return new ProcessStartInfo(command[0], command.Skip(1))
            {
                CreateNoWindow = true, RedirectStandardOutput = true, RedirectStandardError = true,
            };
        }

        // A program that outlives the harness cannot log through a pipe to it. cmd expands !NAME! only after it has
        // parsed the line, so no character of an argument becomes an operator.
        const string line = "\"!NODE_COMMAND!\" !NODE_ARGUMENTS! >>\"!NODE_LOG!\" 2>&1";
        return new ProcessStartInfo(Path.Combine(Environment.SystemDirectory, "cmd.exe"), $"/d /v:on /s /c \"{line}\"")
        {
            CreateNoWindow = true,
            Environment =
            {
                ["NODE_COMMAND"] = command[0],

                // An empty variable would count as undefined, and stay unexpanded.
                ["NODE_ARGUMENTS"] = " " + string.Join(' ', command.Skip(1).Select(ShellWord.WindowsArgument)),
                ["NODE_LOG"] = logFile,
            },
        };
    }

    private static IReadOnlyList<string> Runnable(string path) =>
        path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase)
            ? [DotnetInstallation.Command, path] : [path];
}
