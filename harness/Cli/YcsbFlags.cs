namespace Testbed.Harness.Cli;

/// <summary>
/// Names our options for those of YCSB's command line. They are not aliases, because they mean something else: YCSB's
/// threads always form a closed loop, whereas <c>--clients</c> does so only with <c>--rate max</c>.
/// </summary>
internal static class YcsbFlags
{
    /// <summary>Returns what to write instead of a YCSB option, or null if the word is not one.</summary>
    /// <param name="hasRate">Whether the command has the option <c>--rate</c>.</param>
    public static string? Advice(string word, bool hasRate) => word.Split('=')[0] switch
    {
        "-threads" or "--threads" when hasRate =>
            "for YCSB's -threads N, write --clients N --rate max; a fixed --rate needs no --clients",
        "-threads" or "--threads" => "for YCSB's -threads N, write --clients N",
        "-target" or "--target" when hasRate => "for YCSB's -target N, write --rate N",
        "-target" or "--target" => "leave out YCSB's -target; this command has no rate limit",
        "-s" => "leave out YCSB's -s; progress is printed unless you give --quiet",
        "-db" => "for YCSB's -db, write --nodes URL or --system NAME",
        _ => null,
    };
}
