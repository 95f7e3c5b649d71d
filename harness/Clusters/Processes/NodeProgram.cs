using System.Diagnostics;
using Testbed.Clients.Exec;
using Testbed.Evaluation;
using Testbed.Harness.Machine;
using Testbed.Harness.Machine.Processes;
using Testbed.Harness.Stores;

namespace Testbed.Harness.Clusters.Processes;

internal static class NodeProgram
{
    /// <summary>
    /// The environment variable that passes the cluster id to a node. Nodes that do not support it ignore it.
    /// </summary>
    private const string ClusterVariable = "TESTBED_CLUSTER";

    // Diagnostics are off by default, because a killed process leaves its debugger sockets and pipes in the temporary
    // directory. Set this variable to 1 to debug a node.
    private const string DiagnosticsVariable = "DOTNET_EnableDiagnostics";

    // Ctrl-C goes to the terminal's whole foreground process group. The nodes ignore it (an ignored signal stays
    // ignored across exec), so that an interrupted run can still drain its operations. Output is redirected straight to
    // the file, so no lines can be lost in a pipe.
    private const string Script = "log=$1; shift; trap '' INT HUP; exec \"$@\" 2>>\"$log\"";

    /// <summary>
    /// Returns the command for a system's nodes: the system's own program, or else the result of
    /// <see cref="Command(string?)"/>.
    /// </summary>
    public static IReadOnlyList<string> Command(SystemDescription system, string? given) =>
        system.WithProgram(given).Launcher.Program is { } program ? [program] : Command(given);

    /// <summary>Returns the command for the given node program, or for the bundled one if none is given.</summary>
    public static IReadOnlyList<string> Command(string? given) =>
        given is null ? In(DirectoryOf("node"), "testbed-node")
        : File.Exists(given) ? Runnable(Path.GetFullPath(given))
        : throw new ClusterStartException($"the node program {given} does not exist");

    /// <summary>Returns the directory of a program that is bundled with the harness.</summary>
    public static string DirectoryOf(string program) =>
        ForThisPlatform(Path.Combine(AppContext.BaseDirectory, program));

    /// <summary>
    /// Returns the subdirectory for this platform if it exists, or else the directory itself. A portable package has
    /// such a subdirectory with ReadyToRun binaries for the platform it was built on.
    /// </summary>
    internal static string ForThisPlatform(string directory) =>
        Path.Combine(directory, OwnPlatform.Name) is var own && Directory.Exists(own) ? own : directory;

    /// <summary>Returns the command that runs a Testbed program from the given directory.</summary>
    public static IReadOnlyList<string> In(string directory, string name)
    {
        var program = Path.Combine(directory, OwnPlatform.ProgramFile(name));
        var library = Path.Combine(directory, name + ".dll");
        var there = File.Exists(program);
        return there && StartRights.Ensure(program) ? [program]
            : File.Exists(library) ? Runnable(library)
            : there ? [StartRights.Copy(program, UserDirectories.Cache)]
            : throw new ClusterStartException(
                $"cannot find the program '{name}' in {directory}; build the solution first");
    }

    /// <summary>
    /// Builds the start info for a command, redirecting its output to a log file and tagging it with a
    /// <see cref="ProcessMark"/>.
    /// </summary>
    /// <param name="answers">True if standard output carries responses, so only standard error is logged.</param>
    public static ProcessStartInfo StartInfo(
        IReadOnlyList<string> command, string logFile, bool tied, string? cluster = null, string? mark = null,
        bool answers = false)
    {
        // The ulimit option for file locks is -w in dash and -x in bash.
        var marking = mark is null || !OperatingSystem.IsLinux() ? ""
            : $"{{ ulimit -S -w {mark} || ulimit -S -x {mark}; }} 2>/dev/null; ";
        var script = marking + Script + (answers ? "" : " >&2") + (tied ? "" : " </dev/null");
        string[] shell = ["/bin/sh", "-c", script, "testbed-node", logFile, .. command];
        var unix = tied ? OwnSession.StartInfoOfMeasured(shell) : new ProcessStartInfo(shell[0], shell[1..]);
        unix.RedirectStandardOutput = answers;
        var info = OperatingSystem.IsWindows() ? OnWindows(command, logFile, tied) : unix;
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

        // Redirect the output with cmd.exe, because a program that outlives the harness cannot log through a pipe to
        // the harness. Delayed expansion (!NAME!) happens after parsing, so cmd.exe does not interpret special
        // characters in the arguments.
        const string line = "\"!NODE_COMMAND!\" !NODE_ARGUMENTS! >>\"!NODE_LOG!\" 2>&1";
        return new ProcessStartInfo(Path.Combine(Environment.SystemDirectory, "cmd.exe"), $"/d /v:on /s /c \"{line}\"")
        {
            CreateNoWindow = true,
            Environment =
            {
                ["NODE_COMMAND"] = command[0],

                // Add a leading space, because cmd.exe treats an empty variable as undefined and does not expand it.
                ["NODE_ARGUMENTS"] = " " + string.Join(' ', command.Skip(1).Select(ShellWord.WindowsArgument)),
                ["NODE_LOG"] = logFile,
            },
        };
    }

    private static IReadOnlyList<string> Runnable(string path) =>
        path.EndsWith(".dll", StringComparison.OrdinalIgnoreCase)
            ? [DotnetInstallation.Command, path] : [path];
}
