using System.Globalization;
using Testbed.Faults;

namespace Testbed.Harness.Clusters.Links;

/// <summary>The effect of an active fault on the traffic from one endpoint to another.</summary>
/// <param name="Stalls">True to block all traffic.</param>
/// <param name="DelayMillis">The added delay.</param>
/// <param name="JitterMillis">The maximum random deviation from the delay, in either direction.</param>
/// <param name="BytesPerSecond">The link's bandwidth limit, or 0 for no limit.</param>
/// <param name="Egress">The sender's total outgoing bandwidth limit in bytes per second, or 0 for no limit.</param>
/// <param name="Ingress">The receiver's total incoming bandwidth limit in bytes per second, or 0 for no limit.</param>
internal readonly record struct LinkEffect(
    bool Stalls, double DelayMillis = 0, double JitterMillis = 0, double BytesPerSecond = 0, double Egress = 0,
    double Ingress = 0)
{
    private const double NanosPerMilli = 1e6;

    /// <summary>The number of the wire between two sites that the traffic uses, or 0 for none.</summary>
    public int Trunk { get; init; }

    /// <summary>The bandwidth that all traffic on that wire shares.</summary>
    public double TrunkBytesPerSecond { get; init; }

    /// <summary>
    /// Returns the effect of a fault. A reset is instantaneous, so its effect is never installed as a rule.
    /// </summary>
    public static LinkEffect Of(PlannedFault fault) => fault.Kind.SlowsLinks
        ? new LinkEffect(
            false, fault[FaultKinds.Delay] / NanosPerMilli, fault[FaultKinds.Jitter] / NanosPerMilli,
            fault[FaultKinds.Rate], fault[FaultKinds.NodeRate], fault[FaultKinds.NodeRate])
        : new LinkEffect(Stalls: true);

    /// <summary>Combines two effects, for example on the link between two slow nodes.</summary>
    public static LinkEffect operator +(LinkEffect a, LinkEffect b) => new(
        a.Stalls || b.Stalls, a.DelayMillis + b.DelayMillis, a.JitterMillis + b.JitterMillis,
        Lower(a.BytesPerSecond, b.BytesPerSecond), Lower(a.Egress, b.Egress), Lower(a.Ingress, b.Ingress))
    {
        Trunk = Math.Max(a.Trunk, b.Trunk), TrunkBytesPerSecond = Lower(a.TrunkBytesPerSecond, b.TrunkBytesPerSecond),
    };

    /// <summary>Formats the effect in the proxy's syntax, such as <c>stall</c> or <c>delay=50,jitter=5</c>.</summary>
    public override string ToString()
    {
        string[] words =
        [
            Stalls ? "stall" : "", Word("delay", DelayMillis), Word("jitter", JitterMillis),
            Word("rate", BytesPerSecond), Word("egress", Egress), Word("ingress", Ingress),
            Word("trunk", Trunk), Word("trunk-rate", TrunkBytesPerSecond),
        ];
        return string.Join(',', words.Where(word => word.Length > 0));
    }

    private static double Lower(double a, double b) => a == 0 || b == 0 ? a + b : Math.Min(a, b);

    private static string Word(string name, double value) =>
        value == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{name}={value:0.######}");
}
