using Testbed.Injectors;

namespace Testbed.Harness.Attached.Faults;

/// <summary>The evidence of a fault that took effect only after its setup.</summary>
internal sealed record Backdated(string Text, TimeSpan Since) : FaultEvidence
{
    public override TimeSpan? Age => Since;

    protected override FormattableString Words => $"{Text}";
}

/// <summary>The evidence that a fault did not have its effect throughout.</summary>
internal sealed record Refuted(string Why) : FaultEvidence
{
    public override string Refutation => Why;

    protected override FormattableString Words => $"{Why}";
}
