using Testbed.Erasure;

namespace Testbed.Client;

/// <summary>
/// Encodes and decodes one value at each width that ECC may use while nodes are down. Each matrix shape has its own
/// SIMD loop, which takes milliseconds to compile, and a healthy cluster uses only a few of them.
/// </summary>
internal static class CodecWarmUp
{
    private const int DefaultValueBytes = 1024;

    /// <summary>Does nothing for a client without data elements.</summary>
    public static void Run(KvClientOptions options)
    {
        var nodes = options.Nodes.Count;
        var value = new byte[options.MaxValueBytes ?? DefaultValueBytes];
        var narrowest = Math.Max(1, options.DataElements - (nodes - options.DataElements));
        for (var width = narrowest; width <= options.DataElements; width++)
        {
            Run(new ReedSolomon(nodes, width, Kernel.Named(options.CodecKernel)), value);
        }
    }

    private static void Run(ReedSolomon code, byte[] value)
    {
        var width = code.DataElements;
        var element = new byte[code.ElementBytes(value.Length)];
        var elements = Enumerable.Repeat<ReadOnlyMemory<byte>>(element, width).ToArray();
        code.EncodeParity(value, new byte[(code.Elements - width) * element.Length], element.Length);
        for (var first = 0; first < code.Elements; first++)
        {
            code.EncodeElement(value, first, element);
            byte[] indices = [.. Enumerable.Range(first, width).Select(index => (byte)(index % code.Elements))];
            code.Decode(indices, elements, value);
        }
    }
}
