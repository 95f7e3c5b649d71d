using System.Collections;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Stores.External;
using Testbed.Results;

namespace Testbed.Harness.Planning;

/// <summary>Selects the environment variables that affect a run's measurements.</summary>
/// <param name="isProgramNamed">True if an option names the node program, so that its variable has no effect.</param>
internal sealed class RunEnvironment(ClusterKind kind, string? nodeProgram, bool isProgramNamed)
{
    public const string NodeProgramVariable = "TESTBED_NODE_PROGRAM";
    public const string KubeVariable = "KUBECONFIG";

    private static readonly string[] OfEngine =
        ["DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_TLS_VERIFY", "DOCKER_CERT_PATH"];

    public IReadOnlyDictionary<string, string> Current => Among(Environment.GetEnvironmentVariables());

    /// <summary>The variables whose values stay out of results: all but the one that sets an option.</summary>
    public IEnumerable<KeyValuePair<string, string>> Hidden => Current.Where(each => each.Key != NodeProgramVariable);

    /// <summary>The variables as results record them.</summary>
    public IReadOnlyDictionary<string, string> Shown => Current.ToDictionary(
        each => each.Key, each => each.Key == NodeProgramVariable ? each.Value : Fingerprint.Of(each.Key, each.Value));

    /// <summary>Returns the relevant variables, sorted by name. The node program's path is made absolute.</summary>
    public IReadOnlyDictionary<string, string> Among(IDictionary variables)
    {
        var found = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (DictionaryEntry variable in variables)
        {
            if (variable is { Key: string name, Value: string { Length: > 0 } value } && Matters(name))
            {
                found[name] = name == NodeProgramVariable ? nodeProgram ?? value : value;
            }
        }

        return found;
    }

    private bool Matters(string name) => name == NodeProgramVariable
            ? !isProgramNamed
            : name is CodecKernel.Variable or ImageMirror.Variable
                || IsOfRuntime(name)
                || (kind == ClusterKind.Docker && OfEngine.Contains(name))
                || (kind == ClusterKind.Kubernetes && name == KubeVariable);

    /// <summary>
    /// Returns true for .NET runtime settings such as DOTNET_gcServer. All-uppercase names are mostly SDK paths and are
    /// skipped.
    /// </summary>
    public static bool IsOfRuntime(string name) =>
        name.StartsWith(RunSetup.RuntimePrefix, StringComparison.Ordinal)
        && (name.Any(char.IsAsciiLetterLower) || name is "DOTNET_PROCESSOR_COUNT"
            || name.StartsWith("DOTNET_SYSTEM_", StringComparison.Ordinal));
}
