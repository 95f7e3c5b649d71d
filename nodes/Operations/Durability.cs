namespace Testbed.Operations;

/// <summary>What has happened to a write when it is acknowledged, from the weakest level up.</summary>
public enum Durability
{
    /// <summary>Nothing is written: a node that ends loses all it held.</summary>
    Memory,

    /// <summary>The operating system has it: it survives a crash of the process.</summary>
    Os,

    /// <summary>It is on the disk: it survives a power failure.</summary>
    Fsync,
}

/// <summary>The words for <see cref="Durability"/> in options, descriptions and manifests.</summary>
public static class DurabilityWords
{
    /// <summary>The word of a level. Attached stores may not say theirs: null is <c>unknown</c>.</summary>
    public static string Word(this Durability? level) => level?.Word() ?? "unknown";

    /// <summary><c>memory</c>, <c>os</c> or <c>fsync</c>.</summary>
    public static string Word(this Durability level) => level switch
    {
        Durability.Memory => "memory",
        Durability.Os => "os",
        Durability.Fsync => "fsync",
        _ => throw new ArgumentOutOfRangeException(nameof(level)),
    };

    /// <summary>The level of a word in any case; null for any other text.</summary>
    public static Durability? Parse(string? word) => word?.ToLowerInvariant() switch
    {
        "memory" => Durability.Memory,
        "os" => Durability.Os,
        "fsync" => Durability.Fsync,
        _ => null,
    };
}
