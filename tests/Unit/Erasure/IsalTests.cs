using Testbed.Benchmarks.Commands;
using Testbed.Benchmarks.Isal;
using Testbed.Erasure;

namespace Testbed.Tests.Unit.Erasure;

/// <summary>Intel's library, given our matrices, computes the same bytes.</summary>
[Slow]
public sealed class IsalTests
{
    private static readonly int[] BlockBytes =
        [1, 3, 15, 16, 17, 31, 32, 33, 48, 63, 64, 65, 127, 128, 129, 342, 1000, 2048, 2111, 4096,
            5000, 10_001];

    public static TheoryData<string> Kernels { get; } = [.. Kernel.Available.Select(kernel => kernel.Name)];

    [Theory]
    [MemberData(nameof(Kernels))]
    public void ISA_L_with_our_matrix_gives_identical_parity_and_rebuilt_blocks(string name)
    {
        Installed.Require(IsalLibrary.IsPresent, IsalLibrary.Absent);
        foreach (var (data,
            parity) in new[] { (1, 2), (2, 1), (3, 2), (4, 2), (6, 3), (10, 4), (12, 8), (20, 12) })
        {
            foreach (var task in Enum.GetValues<IsalTask>())
            {
                foreach (var bytes in BlockBytes)
                {
                    var work = new IsalCase(data, parity, bytes, task, Kernel.Named(name));
                    foreach (var compute in new Action[] { work.Theirs, work.Ours(false), work.Ours(true) })
                    {
                        work.Clear();
                        compute();
                        Assert.Equal(
                            work.Expected.Select(Convert.ToHexString),
                            work.Outputs.Select(Convert.ToHexString), StringComparer.Ordinal);
                    }
                }
            }
        }
    }

    [Fact]
    public void Sizes_of_blocks_and_how_ours_gets_them_can_be_chosen()
    {
        Assert.Same(IsalOptions.Default, IsalOptions.Parse([]));
        var chosen = IsalOptions.Parse(["64,342", "apart"]);
        Assert.NotNull(chosen);
        Assert.True(chosen.IsApart);
        Assert.Equal([64, 342], chosen.BlockBytes.ToArray());
        foreach (var word in new[] { "0", "64,", "-1", "1e3", "far", "99999999" })
        {
            Assert.Null(IsalOptions.Parse([word]));
        }
    }

    [Fact]
    public void The_comparison_prints_a_line_for_each_cell_or_why_there_is_none()
    {
        var directory = Directory.CreateTempSubdirectory("testbed-isal-").FullName;
        try
        {
            using var output = new StringWriter { NewLine = "\n" };
            IsalCommand.Run(output, directory, rounds: 1, TimeSpan.FromMicroseconds(5), Kernel.Default,
                IsalOptions.Default, TestContext.Current.CancellationToken);
            if (!IsalLibrary.IsPresent)
            {
                Assert.Equal("isal: skipped: " + IsalLibrary.Absent, output.ToString().TrimEnd());
                return;
            }

            Assert.Contains("10+4", output.ToString(), StringComparison.Ordinal);
            Assert.DoesNotContain("NaN", output.ToString(), StringComparison.Ordinal);
            var lines = File.ReadAllLines(Path.Combine(directory, "codec-isal.csv"));
            Assert.Equal(1 + ((2 + (4 * 4)) * 6), lines.Length);
            Assert.All(lines, line => Assert.Equal(8, line.Split(',').Length));
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }
}
