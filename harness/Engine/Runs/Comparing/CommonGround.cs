using Testbed.Harness.Systems;

namespace Testbed.Harness.Runs.Comparing;

/// <summary>
/// What all systems of a comparison can do alike, where the user left it open: figures at different levels of
/// durability, or of clusters of different size, would compare something else.
/// </summary>
internal static class CommonGround
{
    private static readonly string[] Levels = ["memory", "os", "fsync"];

    /// <summary>The cells at one level and size for all; throws <see cref="UsageException"/> with one line.</summary>
    public static IReadOnlyList<RunOptions> Of(
        IReadOnlyList<RunOptions> cells, IReadOnlyList<SystemDescription> systems)
    {
        var typed = cells[0].Typed;
        var level = typed.Durability ?? Array.Find(Levels, each => systems.All(s => s.Levels.Contains(each)))
            ?? throw new UsageException("there is no level of durability that all of them know: "
                + string.Join("; ", systems.Select(s => $"{s.Name} knows {string.Join(" and ", s.Levels)}")));
        var most = systems.Min(system => system.MostNodes);
        return
        [
            .. cells.Select(cell => cell with
            {
                Durability = level, Nodes = typed.Nodes is null ? Math.Min(cell.Nodes, most) : cell.Nodes,
            }),
        ];
    }
}
