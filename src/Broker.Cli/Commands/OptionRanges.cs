using System.CommandLine;
using System.Numerics;

namespace Broker.Cli.Commands;

/// <summary>Reads numeric options, and rejects values out of range.</summary>
internal static class OptionRanges
{
    public static T? GetAtLeast<T>(this ParseResult parsed, Option<T?> option, T minimum)
        where T : struct, INumber<T> => parsed.GetValue(option) is { } value && value < minimum
            ? throw new UsageException($"{option.Name} {value}: must be at least {minimum}")
            : parsed.GetValue(option);
}
