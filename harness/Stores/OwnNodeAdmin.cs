namespace Testbed.Harness.Stores;

/// <summary>What <c>testbed-node</c> reports and does, whichever store it runs.</summary>
internal abstract class OwnNodeAdmin : NodeAdmin
{
    public override bool ReportsBytes => true;

    public override bool ReportsProgress => true;

    public override bool ReportsLayout => true;

    public override bool ReportsBuild => true;

    public override bool CanPeek => true;

    public override bool InjectsFaults => true;

    public override bool RejoinsEmpty => true;

    public override bool AnswersAtOnce => true;
}
