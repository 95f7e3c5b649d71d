namespace DotNextStore;

/// <summary>An entry of the log.</summary>
/// <param name="Id">Tells the node that proposed it which client waits for it.</param>
/// <param name="Value">Null deletes the key.</param>
/// <param name="IsConditional">It takes effect only if the key holds <paramref name="Expected"/>.</param>
/// <param name="Expected">Null: the key is absent.</param>
internal sealed record Write(Guid Id, string Key, string? Value, bool IsConditional = false, string? Expected = null);
