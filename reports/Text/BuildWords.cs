namespace Testbed.Reports;

/// <summary>Describes how a run's nodes were compiled.</summary>
public static class BuildWords
{
    public static string Of(string build) => build switch
    {
        "aot" => "built with Native AOT",
        "readytorun" => "built with ReadyToRun",
        "jit" => "JIT-compiled",
        _ => build,
    };
}
