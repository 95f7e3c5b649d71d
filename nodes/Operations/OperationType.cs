namespace Testbed.Operations;

public enum OperationType : byte
{
    Read = 0,

    /// <summary>Write an existing record.</summary>
    Update = 1,

    Insert = 2,

    /// <summary>Read records in key order.</summary>
    Scan = 3,

    /// <summary>Read a record, then write it. Succeeds only if both steps succeed.</summary>
    ReadModifyWrite = 4,

    /// <summary>Remove a record (an extension to YCSB).</summary>
    Delete = 5,

    /// <summary>Write a record if it still has a previously observed value (an extension to YCSB).</summary>
    CompareAndSet = 6,

    /// <summary>
    /// A transaction that appends to a list (an extension to YCSB). A read-only transaction counts as a read.
    /// </summary>
    Append = 7,
}

public static class OperationNames
{
    public const int Count = 8;

    private static readonly Dictionary<string, OperationType> Types =
        Enum.GetValues<OperationType>().ToDictionary(Of);

    public static string Of(OperationType type) => type switch
    {
        OperationType.Read => "read",
        OperationType.Update => "update",
        OperationType.Insert => "insert",
        OperationType.Scan => "scan",
        OperationType.ReadModifyWrite => "read-modify-write",
        OperationType.CompareAndSet => "compare-and-set",
        OperationType.Append => "append",
        _ => "delete",
    };

    /// <summary>Returns the type with the given name, or null if there is none.</summary>
    public static OperationType? Find(string name) => Types.TryGetValue(name, out var type) ? type : null;

    public static bool IsRead(OperationType type) => type is OperationType.Read or OperationType.Scan;

    public static bool IsRead(string name) => Find(name) is { } type && IsRead(type);

    public static bool IsWrite(string name) => Find(name) is not null && !IsRead(name);
}
