namespace Testbed.Clients.Sql;

/// <summary>Gives transactions the isolation level that they have on a server unless they ask for another.</summary>
internal static class DefaultIsolation
{
    /// <summary>Returns null for a level that the client does not support.</summary>
    /// <param name="reported">The level as PostgreSQL or MySQL spells it.</param>
    public static UsualSetting? Of(string reported)
    {
        var level = reported.ToLowerInvariant().Replace(' ', '-');
        if (level is not ("read-committed" or "repeatable-read" or "serializable"))
        {
            return null;
        }

        var note = $"transactions use the server's default, isolation={level}; --promises chooses another level, and checks it";
        var caveat = level == "serializable" ? null
            : new Caveat(Weakness.WeakIsolation, $"with isolation={level}, transactions can interfere");
        return new UsualSetting("isolation", level, note, caveat) { IsForTransactions = true };
    }
}
