namespace Testbed.Reports.Text;

/// <summary>Warns of figures that the nodes' shared CPUs explain, and the store's design does not.</summary>
internal static class SharedCpuText
{
    private const string Remedy = "--node-cpus gives each node a fixed share";

    public static IEnumerable<string> OfRun(RunAnalysis run)
    {
        string store = run.Run.Manifest.SystemFacts.Title;
        if (CpuSharing.SetsGoodput(run) && CpuSharing.RatePerNodeCpu(run) is double rate)
        {
            yield return $"The nodes and the client filled the CPUs that they share, which set the goodput. {Apart([$"{store} to about {Roughly(rate)}"])}";
        }

        if (CpuSharing.GainsWhileDown(run))
        {
            yield return run.Run.Manifest.Load.IsPaced ? Gain([], [store]) : Gain([store], []);
        }
    }

    /// <param name="inGoodput">The stores that served more with nodes down.</param>
    /// <param name="inLatency">The stores that answered sooner at a fixed rate.</param>
    public static string Gain(string[] inGoodput, string[] inLatency)
    {
        (string[] Stores, string Gain)[] gains = [(inGoodput, "a higher goodput"), (inLatency, "a lower median latency")];
        IEnumerable<string> clauses =
            gains.Where(each => each.Stores.Length > 0).Select(each => $"{Units.List(each.Stores)} had {each.Gain}");
        return $"With nodes down, {string.Join(", and ", clauses)}, probably because dead nodes free the shared CPUs; {Remedy}.";
    }

    /// <param name="limits">Phrases such as "Raft to about 90,000/s".</param>
    public static string Apart(IEnumerable<string> limits) =>
        $"On separate machines, one CPU of the busiest node would limit {Units.List(limits)}, if the network and the clients kept up.";

    public static string Roughly(double rate) => Units.Rate(Units.RoughRate(rate));
}
