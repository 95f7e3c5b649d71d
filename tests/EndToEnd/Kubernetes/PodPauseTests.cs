using System.Diagnostics;
using Testbed.Harness.Kubernetes.Attached;
using Testbed.Tests.EndToEnd.Compose;

namespace Testbed.Tests.EndToEnd.Kubernetes;

/// <summary>
/// The script with which <c>--service</c> pauses a user's container, with kubectl in the harness's place.
/// </summary>
[OnKubernetes]
public sealed class PodPauseTests
{
    /// <summary>Prints the state of both containers' processes, once the server's has this one.</summary>
    private const string AwaitState = """
        state() { for d in /proc/[0-9]*; do [ "$(tr '\0' ' ' <$d/cmdline)" != "sleep $1 " ] || cut -d ' ' -f 3 $d/stat; done; }
        for _ in $(seq 300); do [ "$(state 601)" != "$1" ] || break; sleep 0.1; done 2>/dev/null
        echo $(state 601) $(state 602)
        """;

    [Fact]
    public async Task A_pause_spares_the_Pods_other_container_and_ends_when_the_harness_dies()
    {
        KubeCluster.RequireOwn();
        var kubeconfig = Environment.GetEnvironmentVariable(KubeCluster.Variable)!;
        var image = (await Tool.MustAsync(Repository.Of("tests", "pods", "busybox"), [])).Trim();
        await Tool.MustAsync(Repository.Of(".ci", "cluster"), ["load", Path.GetDirectoryName(kubeconfig)!, image]);
        var pod = "pause-" + Guid.NewGuid().ToString("N")[..8];
        var plan = $$$"""
            {"spec": {"shareProcessNamespace": true, "terminationGracePeriodSeconds": 1, "containers": [
              {"name": "server", "image": "{{{image}}}", "command": ["sleep", "601"]},
              {"name": "other", "image": "{{{image}}}", "command": ["sleep", "602"]}]}}
            """;
        await KubeCluster.LinesAsync("run", pod, "--image", image, "--overrides", plan);
        try
        {
            await KubeCluster.LinesAsync("wait", "--for=condition=Ready", "--timeout=90s", "pod/" + pod);
            using var harness = Process.Start(new ProcessStartInfo(
                "kubectl", ["--kubeconfig", kubeconfig, "exec", "-i", pod, "-c", "server", "--", "sh", "-c", PodScripts.Pause])
            {
                RedirectStandardInput = true, RedirectStandardOutput = true,
            })!;
            await harness.StandardInput.WriteLineAsync();
            Assert.NotNull(await harness.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken));
            var paused = await StatesAsync("T");

            harness.Kill();

            Assert.Equal(("T S", "S S"), (paused, await StatesAsync("S")));
        }
        finally
        {
            await KubeCluster.LinesAsync("delete", "pod", pod);
        }

        async Task<string> StatesAsync(string awaited) =>
            (await KubeCluster.LinesAsync("exec", pod, "-c", "other", "--", "sh", "-c", AwaitState, "sh", awaited))[0];
    }
}
