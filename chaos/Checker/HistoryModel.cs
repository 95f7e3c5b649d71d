namespace Testbed.Checker;

public enum HistoryModel : byte
{
    /// <summary>Reads, writes and deletes of values that are compared, nothing more.</summary>
    Register = 0,

    CasRegister = 1,

    /// <summary>Texts: get, put, append, delete; absent is the empty text.</summary>
    Kv = 2,

    /// <summary>Transactions of reads and appends on lists.</summary>
    ListAppend = 3,
}
