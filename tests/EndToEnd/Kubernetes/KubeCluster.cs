using System.Diagnostics;

namespace Testbed.Tests.EndToEnd.Kubernetes;

/// <summary>
/// The Kubernetes that TESTBED_KUBECONFIG names, asked through kubectl and not through our code. It must have
/// the image <c>testbed-harness</c>. CONTRIBUTING.md says how to make one.
/// </summary>
internal static class KubeCluster
{
    /// <summary>The variable that names the kubeconfig.</summary>
    public const string Variable = "TESTBED_KUBECONFIG";

    /// <summary>Through the API server, unless TESTBED_KUBE_ACCESS says <c>direct</c>.</summary>
    public static string Access => Environment.GetEnvironmentVariable("TESTBED_KUBE_ACCESS") ?? "auto";

    /// <summary>Skips the test where no Kubernetes is named.</summary>
    public static void Require() => Assert.SkipWhen(
        string.IsNullOrEmpty(Environment.GetEnvironmentVariable(Variable)),
        $"no Kubernetes: {Variable} names no kubeconfig");

    /// <summary>Skips the test unless <c>.ci/cluster</c> has started the cluster, and so can give it images.</summary>
    public static void RequireOwn()
    {
        Require();
        var directory = Path.GetDirectoryName(Environment.GetEnvironmentVariable(Variable))!;
        Assert.SkipUnless(File.Exists(Path.Combine(directory, "run", "number")), "the cluster is not from .ci/cluster");
    }

    /// <summary>What carries the label of this run.</summary>
    public static async Task<IReadOnlyList<string>> LeftOfAsync(string runId) => await LinesAsync(
        "get", "pods,services,persistentvolumeclaims,secrets", "--output", "name", "--selector",
        $"io.testbed.run={runId}");

    /// <summary>What a kubectl command prints, by line; it must succeed.</summary>
    public static async Task<IReadOnlyList<string>> LinesAsync(params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(
            "kubectl", ["--kubeconfig", Environment.GetEnvironmentVariable(Variable)!, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var output = process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var error = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.True(process.ExitCode == 0, $"kubectl {string.Join(' ', arguments)}: {await error}");
        return (await output).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
