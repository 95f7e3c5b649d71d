using System.CommandLine;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Options;

namespace Testbed.Harness.Cli.Kube;

/// <summary>The options that select a Kubernetes context and namespace, for commands that do not start a run.</summary>
internal sealed class KubeOptions
{
    private readonly Option<string?> _context = Values.Text("--context", "NAME", Flags.Context.Describe());

    private readonly Option<string?> _namespace = Values.Text("--namespace", "NAME", Flags.Namespace.Describe());

    public Option<string> Cluster { get; } = Values.Word(
        "--cluster", ClusterKind.Docker.Name(), "Where to look for clusters.", ClusterKind.Docker.Name(),
        ClusterKind.Kubernetes.Name());

    public Option[] OfPlace => [_context, _namespace];

    /// <summary>Returns true if <see cref="Cluster"/> selects Kubernetes.</summary>
    public bool IsChosen(ParseResult parse) => parse.GetValue(Cluster) == ClusterKind.Kubernetes.Name();

    public KubePlace Read(ParseResult parse) => new()
    {
        Context = parse.GetValue(_context), Namespace = parse.GetValue(_namespace),
    };
}
