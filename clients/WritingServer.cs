namespace Testbed.Clients;

/// <summary>The evidence that one server has taken over from another.</summary>
internal enum Succession
{
    /// <summary>It is the same server, possibly after a restart.</summary>
    None,

    /// <summary>A new process with another identity: a cold standby, or the old server at a new address.</summary>
    Possible,

    Certain,
}

/// <summary>A server that accepts writes.</summary>
/// <param name="Name">The name for people.</param>
/// <param name="Id">A value that survives a restart. Two servers may share it.</param>
/// <param name="Process">Distinguishes servers that share their id. A restart may change it.</param>
/// <param name="UptimeSeconds">Null if the id alone identifies the server.</param>
internal sealed record WritingServer(string Name, string Id, string Process = "", double? UptimeSeconds = null)
{
    /// <summary>A number that only a promotion raises, or null.</summary>
    public long? Timeline { get; init; }

    /// <param name="age">The time since the former primary was seen.</param>
    public Succession After(WritingServer former, TimeSpan age)
    {
        if (Timeline > former.Timeline)
        {
            return Succession.Certain;
        }

        // Redis and MySQL round their uptime.
        var ranBefore = UptimeSeconds > age.TotalSeconds + 1;
        if (Id == former.Id)
        {
            return Process != former.Process && ranBefore ? Succession.Certain : Succession.None;
        }

        return ranBefore || UptimeSeconds is null ? Succession.Certain : Succession.Possible;
    }
}
