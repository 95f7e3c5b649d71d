using System.Collections;
using Testbed.Faults;
using Testbed.Harness.Systems;
using Testbed.Harness.Systems.External;

namespace Testbed.Harness.Runs.Specs;

/// <summary>Selects the environment variables that affect a run's measurements.</summary>
internal static class RunEnvironment
{
    public const string NodeProgramVariable = "TESTBED_NODE_PROGRAM";
    public const string KubeVariable = "KUBECONFIG";

    private static readonly string[] OfEngine =
        ["DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_TLS_VERIFY", "DOCKER_CERT_PATH"];

    /// <summary>Returns the relevant variables, sorted by name. The node program's path is made absolute.</summary>
    /// <param name="ofOptions">The variables that set options, which the run's arguments already show.</param>
    public static IReadOnlyDictionary<string, string> Of(
        IDictionary variables, SystemDescription system, Placement place, IReadOnlyCollection<string> ofOptions)
    {
        var found = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (DictionaryEntry variable in variables)
        {
            if (variable is { Key: string name, Value: string { Length: > 0 } value }
                && Matters(name, place, ofOptions) && !IsSecret(name, value, system))
            {
                found[name] = name == NodeProgramVariable ? place.NodeProgram ?? value : value;
            }
        }

        return found;
    }

    private static bool IsSecret(string name, string value, SystemDescription system) => Secrets.IsSecretName(name)
        || (Placeholders.Variable + name).StartsWith(Placeholders.Secret, StringComparison.Ordinal)
        || value.Split('\n').Any(line => Passwords.Hide(line) != line || ShellPasswords.In(line).Any())
        || system.File?.Secrets.AreIn(value) == true;

    private static bool Matters(string name, Placement place, IReadOnlyCollection<string> ofOptions) =>
        name == NodeProgramVariable
            ? !place.IsProgramNamed
            : (name.StartsWith("TESTBED_", StringComparison.Ordinal)
                    && !ofOptions.Contains(name))
                || IsOfRuntime(name)
                || (place.Kind == ClusterKind.Docker && OfEngine.Contains(name))
                || (place.Kind == ClusterKind.Kubernetes && name == KubeVariable);

    /// <summary>
    /// Returns true for .NET runtime settings such as DOTNET_gcServer. All-uppercase names are mostly SDK paths and are
    /// skipped.
    /// </summary>
    private static bool IsOfRuntime(string name) =>
        name.StartsWith("DOTNET_", StringComparison.Ordinal)
        && (name.Any(char.IsAsciiLetterLower) || name is "DOTNET_PROCESSOR_COUNT"
            || name.StartsWith("DOTNET_SYSTEM_", StringComparison.Ordinal));
}
