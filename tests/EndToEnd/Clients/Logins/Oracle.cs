using CsCheck;

namespace Testbed.Tests.EndToEnd.Clients.Logins;

/// <summary>Draws cases, and collects those in which Testbed's login differs from that of the store's tool.</summary>
internal sealed class Oracle
{
    private readonly List<string> _differences = [];
    private int _rounds;
    private int _sessions;
    private int _refusals;

    /// <summary>Runs a round of cases. Each round draws other choices.</summary>
    public Task DrawAsync(int cases, Func<Random, Task> test)
    {
        _rounds++;
        return Gen.Int.Uniform.SampleAsync(seed => test(new Random(seed ^ _rounds)), iter: cases, threads: 1);
    }

    /// <param name="mayRefuse">True if the manual says that Testbed is stricter than the tool in this case.</param>
    public void Compare(string label, Login tool, Login testbed, bool mayRefuse)
    {
        _sessions += testbed.Session is null ? 0 : 1;
        _refusals += tool.Session is null ? 1 : 0;
        Require(tool.Session == testbed.Session || (mayRefuse && testbed.Session is null),
            $"{label}\n  tool: {tool}\n  Testbed: {testbed}");
    }

    public void Require(bool holds, string difference) => _differences.AddRange(holds ? [] : [difference]);

    /// <summary>Also fails if so few cases logged in, or were refused, that the comparison says little.</summary>
    public void AssertAgreement(int leastOfEach)
    {
        var counts = $"{_sessions} sessions, {_refusals} refusals, {_differences.Count} differences";
        TestContext.Current.TestOutputHelper?.WriteLine(counts);
        Assert.True(_differences.Count == 0 && Math.Min(_sessions, _refusals) >= leastOfEach,
            string.Join('\n', [counts, .. _differences.Take(20)]));
    }
}

internal static class Choices
{
    public static T OneOf<T>(this Random random, params T[] values) => values[random.Next(values.Length)];

    public static bool Percent(this Random random, int chance) => random.Next(100) < chance;
}
