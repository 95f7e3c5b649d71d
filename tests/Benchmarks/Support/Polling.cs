using System.Diagnostics;
using System.Globalization;

namespace Testbed.Benchmarks.Support;

/// <summary>Asks nodes again that are too busy to answer in time, as young ones are.</summary>
internal static class Polling
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// The first answer that is not null; throws <see cref="TimeoutException"/>, which says what is missing,
    /// when there is none in time.
    /// </summary>
    public static async Task<T> AskAsync<T>(Func<Task<T?>> ask, string missing, CancellationToken cancel)
        where T : struct
    {
        var begun = Stopwatch.GetTimestamp();
        while (true)
        {
            if (await ask() is { } answer)
            {
                return answer;
            }

            if (Stopwatch.GetElapsedTime(begun) > WaitTimeout)
            {
                throw new TimeoutException(
                    string.Create(CultureInfo.InvariantCulture, $"{missing} for {WaitTimeout.TotalSeconds} s"));
            }

            await Task.Delay(Poll, cancel);
        }
    }
}
