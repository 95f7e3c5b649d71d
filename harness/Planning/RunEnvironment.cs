using System.Collections;
using Testbed.Faults;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.Redaction;
using Testbed.Harness.Stores.Syntax;

namespace Testbed.Harness.Planning;

/// <summary>Selects the environment variables that affect a run's measurements.</summary>
/// <param name="isProgramNamed">True if an option names the node program, so that its variable has no effect.</param>
/// <param name="ofOptions">The variables that set options, which the run's arguments already show.</param>
internal sealed class RunEnvironment(
    SystemDescription system, ClusterKind kind, string? nodeProgram, bool isProgramNamed,
    IReadOnlyCollection<string> ofOptions)
{
    public const string NodeProgramVariable = "TESTBED_NODE_PROGRAM";
    public const string KubeVariable = "KUBECONFIG";

    private static readonly string[] OfEngine =
        ["DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_CONFIG", "DOCKER_TLS_VERIFY", "DOCKER_CERT_PATH"];

    public IReadOnlyDictionary<string, string> Current => Among(Environment.GetEnvironmentVariables());

    /// <summary>Returns the relevant variables, sorted by name. The node program's path is made absolute.</summary>
    public IReadOnlyDictionary<string, string> Among(IDictionary variables)
    {
        var found = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (DictionaryEntry variable in variables)
        {
            if (variable is { Key: string name, Value: string { Length: > 0 } value } && Matters(name)
                && !IsSecret(name, value))
            {
                found[name] = name == NodeProgramVariable ? nodeProgram ?? value : value;
            }
        }

        return found;
    }

    /// <summary>Returns the variables that the user's description reads, apart from secrets and places.</summary>
    public IEnumerable<KeyValuePair<string, string>> OfDescription() =>
        from variable in system.File?.Variables.AsEnumerable() ?? []
        where variable.Key.StartsWith(Placeholders.Variable, StringComparison.Ordinal)
        let name = variable.Key[Placeholders.Variable.Length..]
        where !IsSecret(name, variable.Value) && variable.Value.AsSpan().IndexOfAny('/', '\\', ':') < 0
        select KeyValuePair.Create(name, variable.Value);

    private bool IsSecret(string name, string value) => Secrets.IsSecretName(name)
        || (Placeholders.Variable + name).StartsWith(Placeholders.Secret, StringComparison.Ordinal)
        || value.Split('\n')
            .Any(line => Passwords.In(line).Any() || Passwords.In(line, Passwords.CommandOption).Any())
        || system.Source.HasSecretIn(value);

    private bool Matters(string name) => name == NodeProgramVariable
            ? !isProgramNamed
            : (name.StartsWith("TESTBED_", StringComparison.Ordinal)
                    && !ofOptions.Contains(name))
                || IsOfRuntime(name)
                || (kind == ClusterKind.Docker && OfEngine.Contains(name))
                || (kind == ClusterKind.Kubernetes && name == KubeVariable);

    /// <summary>
    /// Returns true for .NET runtime settings such as DOTNET_gcServer. All-uppercase names are mostly SDK paths and are
    /// skipped.
    /// </summary>
    public static bool IsOfRuntime(string name) =>
        name.StartsWith("DOTNET_", StringComparison.Ordinal)
        && (name.Any(char.IsAsciiLetterLower) || name is "DOTNET_PROCESSOR_COUNT"
            || name.StartsWith("DOTNET_SYSTEM_", StringComparison.Ordinal));
}
