using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using CsCheck;
using k8s;
using k8s.Models;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Kubernetes;
using Testbed.Harness.Kubernetes.Pods;
using Testbed.Harness.Kubernetes.Relays;
using Testbed.Harness.Options;
using Testbed.Harness.Runs.Chaos;
using Testbed.Harness.Stores.External;
using Testbed.Results;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Clusters;

/// <summary>The way of <c>--service</c> into a cluster, and its stalls.</summary>
public sealed class RelayTests
{
    private const long Milli = 1_000_000;
    private const string Key = "0123456789abcdef";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public void Every_delay_that_could_pass_for_an_outage_is_a_stall_and_no_ordinary_echo_is() =>
        Gen.Select(Gen.Long[1, 150], Gen.Frequency((9, Gen.Const(0L)), (1, Gen.Long[400, 20_000])).Array[1, 60])
            .Sample((roundTrip, delays) =>
            {
                var log = new StallLog();
                var now = roundTrip * Milli;
                log.Answered(0, now);
                List<Period> delayed = [];
                foreach (var delay in delays)
                {
                    var sent = now + StallLog.IntervalNanos;
                    now = sent + ((roundTrip + delay) * Milli);
                    log.Answered(sent, now);
                    delayed.AddRange(delay == 0 ? [] : [new Period(sent, now)]);
                }

                var stalls = log.Take(now).ConvertAll(stall => new Period(stall.From + now, stall.Until + now));

                Assert.Equal(delayed.Count, stalls.Count);
                Assert.All(delayed, period => Assert.Equal(period.Length, period.CoveredBy(Period.Union(stalls))));
                Assert.All(delayed.Zip(stalls), pair => Assert.True(
                    pair.First.Length < 1000 * Milli || pair.Second.Until >= pair.First.Until + (1000 * Milli)));
                Assert.Empty(log.Take(now));
            });

    [Fact]
    public void A_broken_connection_is_a_stall_until_the_clients_have_had_time_to_reconnect()
    {
        var log = new StallLog();
        log.Answered(0, Milli);
        log.Broke();
        log.Broke();

        Assert.Equal([new Period(-9 * Milli, 0)], log.Take(10 * Milli));
        log.Answered(19 * Milli, 20 * Milli);
        Assert.Equal([new Period(-19 * Milli, 1500 * Milli)], log.Take(20 * Milli));
        Assert.Equal(1, log.Breaks);
    }

    [Theory]
    [InlineData(2_000, 4_000, false)]
    [InlineData(9_000, 12_000, true)]
    [InlineData(30_000, 33_000, true)]
    [InlineData(40_000, 44_000, false)]
    public void A_long_stall_during_a_fault_makes_its_outage_uncertain(long from, long until, bool isUncertain)
    {
        var fault = new FaultRecord
        {
            Fault = new PlannedFault { Id = 1, Kind = FaultKinds.Delete, Target = FaultTarget.Leader, AtNanos = 0 },
            State = FaultState.Healed, RequestedNanos = 0, AppliedNanos = 10_000 * Milli, HealedNanos = 20_000 * Milli,
        };
        var failover = new Failover(1, "n0", 10_000 * Milli, FailoverOutcome.TookOver) { RejoinedNs = 35_000 * Milli };

        var causes = FaultEffects.Unobserved([fault], [failover], [new BlindPeriod(from * Milli, until * Milli)]);

        Assert.Equal(isUncertain ? [CauseKind.PartlyJudged] : [], causes.Select(cause => cause.Kind));
    }

    [Fact]
    public async Task The_mark_ends_a_connection_without_reaching_the_client_and_without_a_close()
    {
        using var listener = Listening();
        using var near = new TcpClient();
        await near.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Cancel);
        using var far = await listener.AcceptTcpClientAsync(Cancel);
        using var kubelet = WebSocket.CreateFromStream(far.GetStream(), new() { IsServer = true });
        using var port = new PodPort(new ChannelSocket(WebSocket.CreateFromStream(near.GetStream(), new())))
        {
            EndMark = Encoding.ASCII.GetBytes(Key),
        };

        // Each message begins with its channel, and each channel with the port.
        await kubelet.SendAsync(Encoding.ASCII.GetBytes("\0ppbye" + Key), WebSocketMessageType.Binary, true, Cancel);

        Assert.Equal("bye", Encoding.ASCII.GetString((await port.ReceiveAsync(Cancel))!.Value.Span));
        Assert.Null(await port.ReceiveAsync(Cancel));
    }

    [Slow]
    [Theory]
    [InlineData(Key, "\npong" + Key + "\n")]
    [InlineData("another", "\n")]
    public async Task The_script_relays_only_with_the_key_without_delay_and_marks_the_servers_end(
        string key, string expected)
    {
        using var directory = new ScratchDirectory();
        using var server = Listening();
        using var harness = Listening();
        var start = new ProcessStartInfo("busybox", ["nc", "127.0.0.1", PortOf(harness), "-e", "busybox", "sh", "-c", RelayPod.Serve])
        {
            WorkingDirectory = directory.FullPath, Environment = { ["KEY"] = Key },
        };
        start.Environment["PATH"] = directory.FullPath + ":" + start.Environment["PATH"];
        File.CreateSymbolicLink(Path.Combine(directory.FullPath, "nc"), ProgramSearch.Find("busybox", "/")!);

        // The stand-in notes its input if it is called so that the real program would exit without reading.
        var ftpd = Path.Combine(directory.FullPath, "ftpd");
        await File.WriteAllTextAsync(ftpd, "#!/bin/sh\n/bin/echo 220 || readlink /proc/$$/fd/0 >>sockets\n", Cancel);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(ftpd, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        using var relay = Process.Start(start)!;
        using var client = await harness.AcceptTcpClientAsync(Cancel);

        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{key} 127.0.0.1 {PortOf(server)}\n"), Cancel);
        if (key == Key)
        {
            using var accepted = await server.AcceptTcpClientAsync(Cancel);
            await client.GetStream().WriteAsync("ping"u8.ToArray(), Cancel);
            await accepted.GetStream().ReadExactlyAsync(new byte[4], Cancel);
            await accepted.GetStream().WriteAsync("pong"u8.ToArray(), Cancel);
        }

        var received = new byte[expected.Length];
        await client.GetStream().ReadExactlyAsync(received, Cancel);
        await relay.WaitForExitAsync(Cancel);
        Assert.Equal(expected, Encoding.ASCII.GetString(received));
        Assert.False(server.Pending());
        var undelayed = await File.ReadAllLinesAsync(Path.Combine(directory.FullPath, "sockets"), Cancel);
        Assert.Equal(key == Key ? 2 : 1, undelayed.Distinct().Count(link => link.StartsWith("socket:", StringComparison.Ordinal)));
    }

    /// <param name="user">The only user that a policy admits, or null for any. 0 means that it must choose.</param>
    /// <param name="cpus">The highest limit that a quota or a LimitRange admits.</param>
    /// <param name="hasDefaults">True if a LimitRange fills in a missing limit.</param>
    [Theory]
    [InlineData(null, 8, false, "65532 1")]
    [InlineData(null, 0.5, true, "65532 ")]
    [InlineData(null, 0.5, false, "65532 250m")]
    [InlineData(null, 0.1, false, "65532 50m with a warning")]
    [InlineData(1000680000L, 8, false, "1000680000 1")]
    [InlineData(0L, 0.5, false, " 250m")]
    [InlineData(null, 0.01, false, "cannot create the relay Pod: refused")]
    public async Task The_relay_is_the_best_Pod_that_the_cluster_admits_and_tolerates_what_the_database_does(
        long? user, double cpus, bool hasDefaults, string expected)
    {
        var database = KubernetesYaml.Deserialize<V1Pod>(
            "spec: {tolerations: [{key: arch, value: arm64}], containers: [{name: db, securityContext: {runAsUser: 1000680000}}]}");
        var outcome = "";
        var relay = new RelayPod(null!, new ServiceChoice("shop", new KubePlace(), "busybox", false))
        {
            Warn = _ => outcome += " with a warning",
        };

        var failure = await Record.ExceptionAsync(() => relay.CreateAsync([database, database], pod =>
        {
            var (asked, limit) = (pod.Spec.SecurityContext.RunAsUser, pod.Spec.Containers[0].Resources?.Limits["cpu"]);
            var fits = limit is null ? hasDefaults : limit.ToDouble() <= cpus;
            Assert.Equal("arch", Assert.Single(pod.Spec.Tolerations).Key);
            outcome = $"{asked} {limit}";
            return fits && (user is null || user == (asked ?? 0))
                ? Task.FromResult(pod) : throw new KubeException("refused", HttpStatusCode.Forbidden);
        }));

        Assert.Equal(expected, failure?.Message ?? outcome);
    }

    private static string PortOf(TcpListener listener) => $"{((IPEndPoint)listener.LocalEndpoint).Port}";

    private static TcpListener Listening()
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return listener;
    }
}
