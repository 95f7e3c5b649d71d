namespace Testbed.Clients.Exec;

/// <summary>Runs a client program that reads requests as JSON lines. See docs/guides/write-a-client.md.</summary>
internal static class ExecKind
{
    public static ClientKind Describe() => new("exec", options => new ExecClient(options))
    {
        CanScan = false, CanTransact = true, NeedsProgram = true, OpenQueries = null, Server = null,
        Settings = [ExecClient.LogSetting, "user", "password", "chroot"],
    };
}
