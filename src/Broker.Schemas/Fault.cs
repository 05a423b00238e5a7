using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Broker.Schemas;

/// <summary>
/// An error in a payload. Each level adds its field while the walk returns, so a valid payload pays nothing for paths.
/// What formats a message is never inlined: a validator would clear its buffers on every call.
/// </summary>
internal sealed class Fault(string reason)
{
    private List<string>? _segments;

    /// <summary>Stands for a fault that will not be reported, such as that of one alternative among several.</summary>
    public static Fault Silent { get; } = new("");

    public static Fault Truncated() => new("the payload ends inside this value, or a length in it is invalid.");

    public static Fault NotUtf8() => new("the string is not valid UTF-8.");

    [MethodImpl(MethodImplOptions.NoInlining)]
    public static Fault TooDeep() => new(
        $"the value is nested too deeply; the limit is {SchemaLimits.MaxPayloadDepth} levels. Flatten the data.");

    public static Fault TooMuchWork() => new(
        "the payload takes too much work for its size. Use fewer empty values, or fewer alternatives in the schema.");

    public static Fault TooLarge(int maxBytes) =>
        new($"the converted record exceeds {maxBytes:N0} bytes. Use its raw bytes instead.");

    public static Fault TooManyValues() => new(
        $"the record has more than {SchemaLimits.MaxJsonValues:N0} values. Split it into several records.");

    public static Fault Expected(string what, JsonElement found) =>
        new($"expected {what}, but found {Excerpt.Of(found)}.");

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Fault In(ReadOnlySpan<char> field) => this == Silent ? this : Under("." + Excerpt.Of(field));

    [MethodImpl(MethodImplOptions.NoInlining)]
    public Fault At(long index) => this == Silent ? this : Under($"[{index}]");

    public PayloadError ToError() => new("$" + string.Concat(Enumerable.Reverse(_segments ?? [])), reason);

    public PayloadException ToException() => new(ToError());

    private Fault Under(string segment)
    {
        (_segments ??= []).Add(segment);
        return this;
    }
}
