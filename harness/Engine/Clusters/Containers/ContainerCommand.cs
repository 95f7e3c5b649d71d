namespace Testbed.Harness.Clusters.Containers;

/// <summary>What a node's container runs.</summary>
/// <param name="Program">Null: what the image starts by itself.</param>
internal sealed record ContainerCommand(
    string? Program, IReadOnlyList<string> Arguments, IReadOnlyDictionary<string, string> Environment)
{
    public static ContainerCommand Of(ClusterOptions options, NodeLaunch node)
    {
        if (node.Program is not null)
        {
            throw new ClusterStartException("a node in a container can only run the program in its image");
        }

        var system = options.System;
        var environment = node.Recipe.Environment.Where(variable => variable.Value is not null)
            .ToDictionary(variable => variable.Key, variable => variable.Value!);
        if (!system.UsesBundledNode)
        {
            // Whatever a given image would start by itself: the arguments are those of this program.
            var isGiven = (options.NodeImage ?? system.Image) is not null;
            return new(isGiven ? Path.GetFileName(system.Program) : null, node.Arguments, environment);
        }

        if (CodecKernel.Forced is { } kernel)
        {
            environment[CodecKernel.Variable] = kernel;
        }

        return new(null, [.. node.Arguments, "--listen", "*"], environment);
    }
}
