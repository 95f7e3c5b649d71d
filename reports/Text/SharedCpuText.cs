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
            yield return Gain(store);
        }
    }

    public static string Gain(string stores) =>
        $"With nodes down, {stores} ran faster, probably because dead nodes free the shared CPUs; {Remedy}.";

    /// <param name="limits">Phrases such as "Raft to about 90,000/s".</param>
    public static string Apart(IEnumerable<string> limits) =>
        $"On separate machines, one CPU of the busiest node would limit {Units.List(limits)}, if the network and the clients kept up.";

    public static string Roughly(double rate)
    {
        double unit = Math.Pow(10, Math.Floor(Math.Log10(rate)) - 1);
        return Units.Rate(Math.Round(rate / unit) * unit);
    }
}
