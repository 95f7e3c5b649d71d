using System.Diagnostics;
using System.Text;

namespace Testbed.Tests.EndToEnd.Harness;

/// <summary>The harness as a user runs it: a process, its output in pipes, its exit code.</summary>
internal sealed class HarnessProcess : IAsyncDisposable
{
    /// <summary>
    /// For runs with the nodes that users get, those built next to the harness, also where the other tests use
    /// a Native AOT build.
    /// </summary>
    public static readonly (string Name, string Value) DefaultNodes = ("TESTBED_NODE_PROGRAM", "");

    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(3);
    private readonly Process _process;
    private readonly Task<int> _exitCode;
    private readonly StringBuilder _out = new();
    private readonly StringBuilder _error = new();
    private readonly Dictionary<string, TaskCompletionSource> _awaited = [];

    private HarnessProcess(ProcessStartInfo info)
    {
        _process = new Process { StartInfo = info };
        _process.OutputDataReceived += (_, e) => Take(_out, e.Data);
        _process.ErrorDataReceived += (_, e) => Take(_error, e.Data);
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
        _exitCode = ReadExitCodeAsync();
    }

    /// <summary>
    /// The harness in its own output directory: beside the tests its dependencies would be mixed with those of
    /// the node.
    /// </summary>
    private static string Program { get; } = Path.Combine(DirectoryPath, "harness.dll");

    /// <summary>Its output directory, with the programs it starts, or the copy from <c>.ci/precompile</c>.</summary>
    public static string DirectoryPath => Environment.GetEnvironmentVariable("PRECOMPILED_HARNESS") ?? Find();

    /// <summary>The node program of most tests: a Native AOT build where one is named.</summary>
    public static string NodeProgram =>
        Environment.GetEnvironmentVariable("TESTBED_NODE_PROGRAM") is { Length: > 0 } built
            ? built : Path.Combine(DirectoryPath, "node", "testbed-node");

    /// <summary>
    /// The environment in which the harness, and the .NET programs that it starts, compile the least. No test judges a
    /// tail, and recompiling the methods that a light run calls only a few thousand times would cost each of hundreds
    /// of commands four seconds. So the threshold is the largest that the runtime accepts.
    /// </summary>
    public static IReadOnlyDictionary<string, string> FastStart { get; } = new Dictionary<string, string>
    {
        ["DOTNET_TieredCompilation"] = "1",
        ["DOTNET_TieredPGO"] = "0",
        ["DOTNET_TC_CallCountThreshold"] = "FFFF",
    };

    /// <summary>Process id.</summary>
    public int Pid => _process.Id;

    /// <summary>Standard output so far.</summary>
    public string Out
    {
        get
        {
            lock (_out)
            {
                return _out.ToString();
            }
        }
    }

    /// <summary>Standard error so far.</summary>
    public string Error
    {
        get
        {
            lock (_out)
            {
                return _error.ToString();
            }
        }
    }

    /// <summary>Starts the harness.</summary>
    public static HarnessProcess Start(params string[] arguments) => Start(arguments, []);

    /// <summary>Starts the harness with variables of its environment set.</summary>
    public static HarnessProcess Start(
        string[] arguments, params (string Name, string Value)[] environment) =>
        Launch(["dotnet", Program, .. arguments], environment);

    /// <summary>Starts the harness as the command of another program, such as timeout.</summary>
    public static HarnessProcess StartUnder(string[] wrapper, string[] arguments) =>
        Launch([.. wrapper, "dotnet", Program, .. arguments], []);

    private static HarnessProcess Launch(
        IReadOnlyList<string> command, IReadOnlyList<(string Name, string Value)> environment,
        string? directory = null)
    {
        var info = new ProcessStartInfo(command[0])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = directory ?? Path.GetTempPath(),
        };

        foreach (var (name, value) in FastStart)
        {
            info.Environment[name] = value;
        }

        foreach (var (name, value) in environment)
        {
            info.Environment[name] = value;
        }

        foreach (var argument in command.Skip(1))
        {
            info.ArgumentList.Add(argument);
        }

        return new HarnessProcess(info);
    }

    /// <summary>Runs the harness to its end.</summary>
    public static Task<(int ExitCode, string Out, string Error)> RunAsync(params string[] arguments) =>
        RunAsync(arguments, []);

    /// <summary>Runs the harness to its end with variables of its environment set.</summary>
    public static async Task<(int ExitCode, string Out, string Error)> RunAsync(
        string[] arguments, params (string Name, string Value)[] environment)
    {
        await using var harness = Start(arguments, environment);
        var exitCode = await harness.WaitAsync();
        return (exitCode, harness.Out, harness.Error);
    }

    /// <summary>Runs the harness to its end as somebody who stands in a directory.</summary>
    public static async Task<(int ExitCode, string Out, string Error)> RunInAsync(
        string directory, params string[] arguments)
    {
        await using var harness = Launch(["dotnet", Program, .. arguments], [], directory);
        var exitCode = await harness.WaitAsync();
        return (exitCode, harness.Out, harness.Error);
    }

    /// <summary>
    /// Runs the harness that continuous integration installed from its package, named by
    /// <c>INSTALLED_HARNESS</c>; elsewhere the one just built.
    /// </summary>
    public static async Task<(int ExitCode, string Out, string Error)> RunInstalledAsync(
        string[] arguments, params (string Name, string Value)[] environment)
    {
        var installed = Environment.GetEnvironmentVariable("INSTALLED_HARNESS");
        await using var harness = installed is null
            ? Start(arguments, environment) : Launch([installed, .. arguments], environment);
        var exitCode = await harness.WaitAsync();
        return (exitCode, harness.Out, harness.Error);
    }

    /// <summary>Waits until a line of standard error contains the text.</summary>
    public async Task WaitForAsync(string text)
    {
        TaskCompletionSource source;
        lock (_out)
        {
            if (_error.ToString().Contains(text, StringComparison.Ordinal))
            {
                return;
            }

            source = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _awaited[text] = source;
        }

        var ended = WaitAsync();
        var first = await Task.WhenAny(source.Task, ended);
        Assert.True(first == source.Task || source.Task.IsCompleted, $"'{text}' never came\n{Out}\n{Error}");
    }

    /// <summary>Waits for the end; the exit code.</summary>
    public Task<int> WaitAsync() => _exitCode.WaitAsync(WaitTimeout, TestContext.Current.CancellationToken);

    /// <summary>Sends a signal by name (INT, KILL, ...).</summary>
    public async Task SignalAsync(string name)
    {
        using var kill = Process.Start(
            "kill", [$"-{name}", _process.Id.ToString(System.Globalization.CultureInfo.InvariantCulture)]);
        await kill.WaitForExitAsync(TestContext.Current.CancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        if (!_exitCode.IsCompleted)
        {
            _process.Kill();
        }

        _process.Dispose();
        return ValueTask.CompletedTask;
    }

    private static string Find()
    {
        // .../tests/EndToEnd/bin/<configuration>/<framework>/
        var framework = new DirectoryInfo(Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory));
        var configuration = framework.Parent!;
        var root = configuration.Parent!.Parent!.Parent!.Parent!;
        return Path.Combine(root.FullName, "harness", "bin", configuration.Name, framework.Name);
    }

    /// <summary>
    /// Only this task asks the process. <see cref="Process"/> notes the exit before it notes the code, so a second
    /// thread that asks at the same moment can read 0.
    /// </summary>
    private async Task<int> ReadExitCodeAsync()
    {
        await _process.WaitForExitAsync(CancellationToken.None);
        return _process.ExitCode;
    }

    private void Take(StringBuilder target, string? line)
    {
        if (line is null)
        {
            return;
        }

        lock (_out)
        {
            target.Append(line).Append('\n');
            foreach (var (text, source) in _awaited)
            {
                if (line.Contains(text, StringComparison.Ordinal))
                {
                    source.TrySetResult();
                }
            }
        }
    }
}
