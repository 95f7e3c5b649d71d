using System.Reflection;

namespace Testbed.Clients.Sql;

/// <summary>Reads what a driver does not make public. A test fails if a new version renames such a field.</summary>
internal static class PrivateFields
{
    /// <summary>Follows a path of fields. Returns null if one of them is null or does not exist.</summary>
    public static object? Read(object? owner, string[] path)
    {
        foreach (var name in path)
        {
            owner = owner?.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(owner);
        }

        return owner;
    }
}
