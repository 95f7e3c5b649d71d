using Testbed.Harness.Machine;
using Testbed.Tests.Unit.Results;

namespace Testbed.Tests.Unit.Gates;

/// <summary>What the harness keeps for its user does not grow for ever.</summary>
public sealed class CachedDirectoryTests : IDisposable
{
    private readonly ScratchDirectory _cache = new();

    public void Dispose() => _cache.Dispose();

    [Fact]
    public void Directories_that_nobody_has_used_for_long_go_but_for_the_latest_few_and_those_of_others()
    {
        Make("first", days: 9);
        Make("second", days: 8);
        Make("third", days: 7);
        Make("recent", days: 1);
        Make("used again", days: 10);
        Make("other", days: 10);
        CachedDirectories.Use(_cache.In("used again"));

        CachedDirectories.Trim(_cache.FullPath, name => name != "other", kept: 3, idle: TimeSpan.FromDays(5));

        Assert.Equal(["other", "recent", "third", "used again"], Left);
    }

    [Fact]
    public void What_may_still_be_in_use_stays_however_much_it_is()
    {
        Make("first", days: 2);
        Make("second", days: 1);

        CachedDirectories.Trim(_cache.FullPath, _ => true, kept: 0, idle: TimeSpan.FromDays(5));

        Assert.Equal(["first", "second"], Left);
    }

    [Fact]
    public void A_cache_that_is_not_there_stops_nobody()
    {
        CachedDirectories.Use(_cache.In("none"));
        CachedDirectories.Trim(_cache.In("none"), _ => true, kept: 0, idle: TimeSpan.Zero);

        Assert.Empty(Left);
    }

    private IEnumerable<string> Left => new DirectoryInfo(_cache.FullPath).EnumerateDirectories()
        .Select(directory => directory.Name).Order(StringComparer.Ordinal);

    private void Make(string name, int days)
    {
        Directory.CreateDirectory(_cache.In(name));
        File.WriteAllText(_cache.In(name, "testbed-node"), "");
        Directory.SetLastWriteTimeUtc(_cache.In(name), DateTime.UtcNow.AddDays(-days));
    }
}
