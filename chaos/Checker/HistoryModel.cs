namespace Testbed.Checker;

public enum HistoryModel : byte
{
    /// <summary>Reads, writes and deletes of opaque values.</summary>
    Register = 0,

    CasRegister = 1,

    /// <summary>Get, put, append and delete on strings. An absent key equals the empty string.</summary>
    Kv = 2,

    /// <summary>Transactions of reads and appends on lists.</summary>
    ListAppend = 3,
}
