namespace Testbed.Harness.Options;

/// <summary>The running containers that the user named.</summary>
/// <param name="Project">The Compose project, or null.</param>
/// <param name="Names">Containers, or services of the project, each with an optional <c>:port</c>.</param>
internal sealed record ContainerChoice(string? Project, IReadOnlyList<string> Names);
