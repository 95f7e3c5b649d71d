using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Testbed.Client;
using Testbed.Harness.Clusters.Processes;

namespace Testbed.Tests.EndToEnd.Nodes;

/// <summary>A node program as a child process, in a directory of its own.</summary>
internal sealed class StartedNode : IAsyncDisposable
{
    // Ports are reserved in blocks and until the tests end, so a block for each call would use up the range.
    private const int SparePorts = 50;

    private static readonly PortReservation Reservation = new();
    private static readonly Queue<int> UnusedPorts = new();
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);

    private readonly Process _process;
    private readonly StringBuilder _errors = new();
    private readonly StringBuilder _output = new();

    private StartedNode(Process process, string address)
    {
        _process = process;
        Address = address;
        process.ErrorDataReceived += (_, line) => Keep(_errors, line.Data);
        process.OutputDataReceived += (_, line) => Keep(_output, line.Data);
        process.BeginErrorReadLine();
        process.BeginOutputReadLine();
    }

    public string Address { get; }

    public int Pid => _process.Id;

    public string Errors => Kept(_errors);

    /// <summary>What the node has logged.</summary>
    public string Log => Kept(_output);

    public long WorkingSetBytes
    {
        get
        {
            _process.Refresh();
            return _process.WorkingSet64;
        }
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Returns addresses that no other test or harness will choose, even while their node is down.</summary>
    public static string[] FreeAddresses(int count)
    {
        lock (UnusedPorts)
        {
            if (UnusedPorts.Count < count)
            {
                Reservation.Take(count + SparePorts).ToList().ForEach(UnusedPorts.Enqueue);
            }

            return [.. Enumerable.Range(0, count).Select(_ => Ports.Loopback(UnusedPorts.Dequeue()))];
        }
    }

    /// <summary>
    /// Starts the program with exactly these arguments: the one built beside the tests, or the one that
    /// <c>TESTBED_NODE_PROGRAM</c> names (a Native AOT build).
    /// </summary>
    public static StartedNode Launch(string address, params string[] args)
    {
        var other = Environment.GetEnvironmentVariable("TESTBED_NODE_PROGRAM");
        var start = new ProcessStartInfo(other ?? "dotnet")
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        if (other is null)
        {
            start.ArgumentList.Add(Path.Combine(AppContext.BaseDirectory, "node", "testbed-node.dll"));
        }

        foreach (var arg in args)
        {
            start.ArgumentList.Add(arg);
        }

        return new StartedNode(Process.Start(start)!, address);
    }

    /// <summary>Starts one node of a cluster and waits until it serves.</summary>
    public static async Task<StartedNode> StartAsync(string strategy, string[] nodes, int id, string data,
        params string[] more)
    {
        var process = Launch(nodes[id],
        [
            "--id", id.ToString(CultureInfo.InvariantCulture), "--strategy", strategy, "--nodes",
            string.Join(',', nodes), "--data-elements",
            Math.Max(1, nodes.Length / 2).ToString(CultureInfo.InvariantCulture),
            "--data", data, "--exit-with-parent", .. more,
        ]);
        await process.ServingAsync();
        if (strategy == "raft" && nodes.Length == 1)
        {
            // A node serves before its first election, and unary calls are not retried.
            await process.UntilAsync("lead", async probe => (await probe.StatusAsync(Cancel))?["role"] == "leader");
        }

        return process;
    }

    public Task ServingAsync() => UntilAsync("serve", probe => probe.IsServingAsync(Cancel));

    private async Task UntilAsync(string verb, Func<NodeProbe, Task<bool>> holds)
    {
        using var probe = new NodeProbe(Address);
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        var until = Stopwatch.StartNew();
        while (!await holds(probe))
        {
            Assert.False(_process.HasExited, $"node ended: {Errors}");
            Assert.True(until.Elapsed < WaitTimeout, $"node does not {verb}: {Errors}");
            await pause.WaitForNextTickAsync(Cancel);
        }
    }

    /// <summary>
    /// Waits until a node answers and serves, whoever started it; one question may come too late for a busy
    /// machine.
    /// </summary>
    public static async Task<IReadOnlyDictionary<string, string>> ServingStatusAsync(string address)
    {
        using var probe = new NodeProbe(address);
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        var until = Stopwatch.StartNew();
        while (true)
        {
            if (await probe.IsServingAsync(Cancel) && await probe.StatusAsync(Cancel) is { } status)
            {
                return status;
            }

            Assert.True(until.Elapsed < WaitTimeout, $"{address} does not serve");
            await pause.WaitForNextTickAsync(Cancel);
        }
    }

    /// <summary>Kills the process at once and waits until it is gone.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync(Cancel).WaitAsync(WaitTimeout, Cancel);
    }

    /// <summary>Asks the process to end and returns its exit code.</summary>
    public async Task<int> TerminateAsync()
    {
        Assert.Equal(0, SendSignal(Pid, 15));
        return await ExitAsync();
    }

    /// <summary>Stops the process where it stands, until it is resumed or killed.</summary>
    public Task PauseAsync() => SignalAsync("STOP");

    /// <summary>Lets a paused process go on.</summary>
    public Task ResumeAsync() => SignalAsync("CONT");

    private static void Keep(StringBuilder text, string? line)
    {
        lock (text)
        {
            text.AppendLine(line);
        }
    }

    private static string Kept(StringBuilder text)
    {
        lock (text)
        {
            return text.ToString();
        }
    }

    private async Task SignalAsync(string name)
    {
        using var kill = Process.Start("kill", [$"-{name}", Pid.ToString(CultureInfo.InvariantCulture)]);
        await kill.WaitForExitAsync(Cancel);
        Assert.Equal(0, kill.ExitCode);
    }

    public void CloseInput() => _process.StandardInput.Close();

    public async Task<int> ExitAsync()
    {
        await _process.WaitForExitAsync(Cancel).WaitAsync(WaitTimeout, Cancel);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync(CancellationToken.None);
        }

        _process.Dispose();
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int SendSignal(int pid, int signal);
}

/// <summary>A directory that is gone after the test.</summary>
internal sealed class ScratchDirectory : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("testbed-").FullName;

    public string Of(int node) => System.IO.Path.Combine(Path, $"n{node}");

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
