using Testbed.Evaluation;
using Testbed.Reports.Text;
using Testbed.Results;

namespace Testbed.Tests.Unit.Reports;

public sealed class SharedCpuTests
{
    [Theory]
    [InlineData("process", "", 32_000, true)]
    [InlineData("docker", "", 32_000, true)]
    [InlineData("docker", "1", 32_000, true)]
    [InlineData("docker", "0.2", 32_000, false)]
    [InlineData("kubernetes", "", 32_000, false)]
    [InlineData("process", "", 5_000, false)]
    public void Only_busy_nodes_that_compete_for_one_machine_get_the_notes(
        string cluster, string quota, double goodput, bool hasNotes)
    {
        string[] notes = [.. SharedCpuText.OfRun(ClosedLoop(cluster, quota, goodput, gainWhileDown: 1.4))];

        Assert.Equal(hasNotes ? 2 : 0, notes.Length);
    }

    [Fact]
    public void The_note_gives_the_rate_that_fills_a_CPU_of_the_busiest_node()
    {
        // That node has 5.7 of the 25.5 CPU seconds, and all nodes together take 58.2 us for an operation.
        string note = Assert.Single(SharedCpuText.OfRun(ClosedLoop("process", "", 32_000, gainWhileDown: 1)));

        Assert.Contains("one CPU of the busiest node would limit ECC to about 77,000/s", note, StringComparison.Ordinal);
    }

    private static RunAnalysis ClosedLoop(string cluster, string quota, double goodput, double gainWhileDown)
    {
        RunData run = new FakeRun { HasWrites = false }.Build();
        return new RunAnalysis(run with
        {
            Manifest = run.Manifest with
            {
                OfferedRate = null, Cluster = cluster, Options = new Dictionary<string, string> { ["node_cpus"] = quota },
            },
            Summary = run.Summary with
            {
                Instrument = new InstrumentMetrics(3, null, null), Disturbance = new DisturbanceMetrics(2, 0, 0, []),
                Operations =
                [
                    .. run.Summary.Operations.Select(each => each with
                    {
                        GoodputPerSecond = goodput * (each.Phase == PhaseNames.Degraded ? gainWhileDown : 1),
                    }),
                ],
            },
        });
    }
}
