using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Broker.Metadata.Fields;

namespace Broker.Metadata.Exchanges;

/// <summary>The properties of a message by which an exchange can route it.</summary>
internal interface IRoutedProperties
{
    /// <param name="property">One of <see cref="ConsistentHash.Properties"/>.</param>
    ReadOnlyMemory<byte> ValueOf(string property);
}

/// <summary>
/// Weighted rendezvous hashing: each destination scores a key, and the highest score wins. A new destination thus takes
/// only its own share of the keys, and the order of the bindings does not matter. Every release must hash alike.
/// </summary>
internal static class ConsistentHash
{
    public static readonly string[] Properties = ["correlation_id", "message_id", "timestamp"];

    private const string ByHeader = "hash-header";
    private const string ByProperty = "hash-property";

    public static string? Check(ExchangeDeclaration exchange) =>
        !exchange.Arguments[ByHeader].IsMissing && !exchange.Arguments[ByProperty].IsMissing
            ? $"{ByHeader} and {ByProperty} are mutually exclusive"
            : DeclarationRules.Check(exchange, exchange.Arguments, ByHeader, DeclarationRules.ShortText)
            ?? DeclarationRules.Check(exchange, exchange.Arguments, ByProperty, DeclarationRules.Choice(Properties));

    /// <summary>0 if the binding key is no number.</summary>
    public static int WeightOf(BindingDeclaration binding) =>
        int.TryParse(binding.RoutingKey, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int weight)
            ? weight
            : 0;

    /// <summary>Null if the exchange has no bindings.</summary>
    public static BindingDeclaration? Select(
        ExchangeImage exchange, string routingKey, FieldTable headers, IRoutedProperties? properties)
    {
        FieldTable arguments = exchange.Declaration.Arguments;
        ulong key = arguments[ByHeader].AsText is { } header ? Hash(Encoding.UTF8.GetBytes($"{headers[header]}"))
            : arguments[ByProperty].AsText is { } property ? Hash((properties?.ValueOf(property) ?? default).Span)
            : Hash(Encoding.UTF8.GetBytes(routingKey));
        return exchange.Bindings.MaxBy(binding =>
        {
            ulong destination = Hash(MemoryMarshal.AsBytes(binding.Destination.AsSpan())) ^ (uint)binding.Kind;
            double uniform = ((Mix(key ^ Mix(destination)) >> 12) + 0.5) / (1L << 52);
            return WeightOf(binding) / -Math.Log(uniform);
        });
    }

    /// <summary>FNV-1a.</summary>
    public static ulong Hash(ReadOnlySpan<byte> bytes)
    {
        ulong hash = 0xcbf29ce484222325;
        foreach (byte each in bytes)
            hash = unchecked((hash ^ each) * 0x100000001b3);
        return hash;
    }

    /// <summary>The finalizer of SplitMix64.</summary>
    public static ulong Mix(ulong value)
    {
        value = unchecked((value ^ (value >> 30)) * 0xbf58476d1ce4e5b9);
        value = unchecked((value ^ (value >> 27)) * 0x94d049bb133111eb);
        return value ^ (value >> 31);
    }
}
