namespace Testbed.Harness.Clusters.Containers;

/// <summary>The command and environment of a node's container.</summary>
/// <param name="Program">The program to run, or null for the image's entry point.</param>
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
        if (system.BuiltIn is not null && CodecKernel.Forced is { } kernel)
        {
            environment[CodecKernel.Variable] = kernel;
        }

        // Override the entry point of a user-supplied image, because the arguments are meant for this program.
        var isGiven = (options.NodeImage ?? system.Launcher.Image) is not null;
        var program = isGiven ? Path.GetFileName(system.Launcher.Program) : null;
        return new(program, [.. node.Arguments, .. system.BuiltIn?.ContainerArguments ?? []], environment);
    }
}
