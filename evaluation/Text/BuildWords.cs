namespace Testbed.Evaluation;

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

    /// <summary>Abbreviates a commit hash, but keeps the suffix that marks uncommitted changes.</summary>
    internal static string ShortSource(string source) => string.Join('.', source.Split('.').Select((part, i) =>
        i == 0 && part.Length > 7 && part.All(char.IsAsciiHexDigit) ? part[..7] : part));
}
