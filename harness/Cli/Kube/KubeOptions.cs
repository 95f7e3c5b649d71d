using System.CommandLine;
using System.CommandLine.Parsing;
using Testbed.Faults;
using Testbed.Harness.Clusters;
using Testbed.Harness.Runs;

namespace Testbed.Harness.Cli.Kube;

/// <summary>Options that say which Kubernetes is meant, and with which image.</summary>
internal sealed class KubeOptions
{
    /// <summary>Options that name programs for nodes, of runs and of comparisons.</summary>
    private static readonly string[] Programs = ["--node-program", "--node-programs"];

    private readonly Option<string?> _context = Values.Text(
        "--context", "NAME", "Context of the kubeconfig. [default: the current one]");

    private readonly Option<string?> _namespace = Values.Text(
        "--namespace", "NAME", "Namespace in which everything is made. [default: that of the context]");

    private readonly Option<string?> _image = Values.Text(
        "--harness-image", "IMAGE",
        "What 'harness image' made, by the name under which the machines find it: nodes run from it, what is "
            + $"beside them, and generators. [default: {new KubePlace().Image}]");

    private readonly Option<long?> _machineWait = Values.Duration(
        "--machine-wait",
        "How long a Pod may wait for a machine; give more where machines are added on demand. [default: "
            + $"{DurationText.Format(new KubePlace().MachineWaitNanos)}]");

    /// <summary>Says that a Kubernetes is meant, where runs have an option of their own for it.</summary>
    public Option<string> Cluster { get; } = Values.Word(
        "--cluster", "docker", "Where clusters are looked for.", "docker", "kubernetes");

    /// <summary>Those that say where.</summary>
    public Option[] OfPlace => [_context, _namespace];

    /// <summary>All that a run has.</summary>
    public Option[] All => [_context, _namespace, _image, _machineWait];

    /// <summary>True where a Kubernetes was named by <see cref="Cluster"/>.</summary>
    public bool IsChosen(ParseResult parse) => parse.GetValue(Cluster) == "kubernetes";

    /// <summary>Where.</summary>
    public KubePlace Read(ParseResult parse) => new()
    {
        Context = parse.GetValue(_context), Namespace = parse.GetValue(_namespace),
    };

    /// <summary>The options of a run with what was typed; throws <see cref="UsageException"/>.</summary>
    public RunOptions Read(ParseResult parse, CliContext context, RunOptions options)
    {
        if (options.Cluster != "kubernetes")
        {
            return All.FirstOrDefault(option => IsTyped(option.Name)) is not { } typed ? options
                : throw new UsageException($"{typed.Name} is about Kubernetes; add --cluster kubernetes");
        }

        if (Array.Find(Programs, IsTyped) is { } program)
        {
            throw new UsageException($"{program}: Pods run what is in their image; put it there with: harness image "
                + $"{Programs[0]} PATH");
        }

        var place = Read(parse);
        return options with
        {
            Kube = place with
            {
                Image = parse.GetValue(_image) ?? place.Image,
                MachineWaitNanos = parse.GetValue(_machineWait) ?? place.MachineWaitNanos,
            },
            NodeProgram = null,
            // Others may reach the nodes there, too.
            Tls = options.Tls || (options.System.IsOwn && parse.GetResult(TlsOptions.Name) is not OptionResult
            {
                Implicit: false,
            }),
        };

        bool IsTyped(string name) =>
            parse.GetResult(name) is OptionResult { Implicit: false } && !context.Places.IsVariable(name);
    }
}
