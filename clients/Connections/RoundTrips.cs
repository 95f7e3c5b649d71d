namespace Testbed.Clients.Connections;

internal static class RoundTrips
{
    private const int Samples = 6;

    /// <summary>
    /// Returns the shortest duration of a few requests. Logins, compilation and a busy machine only make them longer.
    /// </summary>
    public static async Task<TimeSpan> MeasureAsync(TimeProvider time, Func<Task> request)
    {
        var shortest = TimeSpan.MaxValue;
        for (var i = 0; i < Samples; i++)
        {
            var begun = time.GetTimestamp();
            await request();
            var took = time.GetElapsedTime(begun);
            shortest = took < shortest ? took : shortest;
        }

        return shortest;
    }
}
