using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Broker.Client.Serialization;

/// <summary>
/// Writes each object of a value with the members of its run-time class, or fails. System.Text.Json does that only for
/// the subclasses that a contract lists, so a value with a new subclass extends the contract and is written again.
/// A type that configures its own polymorphism or converter keeps it. Thread-safe.
/// </summary>
internal sealed class WholeJsonWriter<T>(JsonTypeInfo<T> declared)
{
    private const int MaxKeptScratch = 1 << 20;

    // Taken while in use, because a converter may itself use a serde.
    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _scratch;

    // The first unlisted subclass of the current pass.
    [ThreadStatic]
    private static (Type Declared, Type Actual)? _found;

    private readonly Subclasses _subclasses = Subclasses.ForJson();

    // A lost update only makes a later write find its subclass again.
    private volatile Contract? _contract;

    private JsonSerializerOptions Options => declared.Options;

    public void Write(T value, IBufferWriter<byte> output)
    {
        if (KeyScope.IsActive)
        {
            WriteDeclared(value, output);
            return;
        }

        Contract contract = _contract ??= IsExtensible() ? Extend([]) : new(null, []);
        JsonElement? earlier = null;
        while (contract.Checked is { } type)
        {
            try
            {
                if (WriteAtomically(value, type, output, ref earlier) is not { } found)
                    return;
                RequireSubclass(Options.GetTypeInfo(found.Declared), found.Actual);
                _contract = contract = Extend([.. contract.Listed, found]);
            }
            catch (InvalidOperationException) when (contract.Listed.Count == 0 && Reachable().Any(MayLackMetadata))
            {
                WriteCheckingRoot(value, output);
                _contract = new(null, []);
                return;
            }
        }

        WriteCheckingRoot(value, output);
    }

    private void WriteDeclared(T value, IBufferWriter<byte> output)
    {
        using Utf8JsonWriter writer = WriterFor(output);
        JsonSerializer.Serialize(writer, value, declared);
    }

    private static bool IsOpen(JsonTypeInfo type) =>
        type is { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false, PolymorphismOptions: null };

    // JsonSourceGenerationMode.Serialization generates code without a contract that could be extended.
    private static bool MayLackMetadata(JsonTypeInfo type) =>
        type is { Kind: JsonTypeInfoKind.Object, OriginatingResolver: JsonSerializerContext, Properties.Count: 0 };

    private static IEnumerable<string> NamesIn(JsonTypeInfo type) =>
        type.Properties.Where(member => member.Get is not null).Select(member => member.Name);

    private bool AddsData(Type parent, Type actual) => _subclasses.AddsData(parent, actual)
        || (!RuntimeFeature.IsDynamicCodeSupported && parent != actual && Options.TryGetTypeInfo(actual, out var own)
            && NamesIn(own).Except(NamesIn(Options.GetTypeInfo(parent))).Any());

    /// <summary>Removes delegates, and the members that a generated proxy adds to its class.</summary>
    private void KeepOnlyData(JsonTypeInfo type)
    {
        string[] own = [.. NamesIn(type.Type.Assembly.IsDynamic ? Options.GetTypeInfo(type.Type.BaseType!) : type)];
        foreach (JsonPropertyInfo member in type.Properties)
        {
            if (member.PropertyType.IsAssignableTo(typeof(Delegate)) || !own.Contains(member.Name))
                member.Get = null;
        }
    }

    private Utf8JsonWriter WriterFor(IBufferWriter<byte> output) =>
        new(output, new() { Encoder = Options.Encoder, Indented = Options.WriteIndented });

    /// <summary>Writes the value, or else returns a subclass that the contract lacks.</summary>
    /// <param name="earlier">The JSON of the previous pass over this value.</param>
    private (Type Declared, Type Actual)? WriteAtomically(
        T value, JsonTypeInfo<T> type, IBufferWriter<byte> output, ref JsonElement? earlier)
    {
        ArrayBufferWriter<byte> scratch = _scratch ?? new();
        var outer = _found;
        (_scratch, _found) = (null, null);
        scratch.ResetWrittenCount();
        try
        {
            using (Utf8JsonWriter writer = WriterFor(scratch))
                JsonSerializer.Serialize(writer, value, type);
            if (earlier is { } before && HasLostItems(before, Parse()))
            {
                throw new NotSupportedException(
                    $"a {typeof(T).Name} would lose data, because it has a subclass and a sequence that can be "
                    + "enumerated only once; copy the sequence to a list");
            }

            if (_found is null)
                output.Write(scratch.WrittenSpan);
            else
                earlier = Parse();
            return _found;
        }
        finally
        {
            (_scratch, _found) = (scratch.Capacity <= MaxKeptScratch ? scratch : null, outer);
        }

        JsonElement Parse() => JsonElement.Parse(scratch.WrittenSpan, new() { MaxDepth = Options.MaxDepth });
    }

    private static bool HasLostItems(JsonElement before, JsonElement now) => (before.ValueKind, now.ValueKind) switch
    {
        (JsonValueKind.Array, JsonValueKind.Array) => now.GetArrayLength() < before.GetArrayLength()
            || before.EnumerateArray().Zip(now.EnumerateArray(), HasLostItems).Contains(true),
        (JsonValueKind.Object, JsonValueKind.Object) => before.EnumerateObject()
            .Any(member => now.TryGetProperty(member.Name, out JsonElement same) && HasLostItems(member.Value, same)),
        _ => false,
    };

    private void WriteCheckingRoot(T value, IBufferWriter<byte> output)
    {
        using Utf8JsonWriter writer = WriterFor(output);
        if (IsOpen(declared) && value is not null && AddsData(typeof(T), value.GetType()))
            JsonSerializer.Serialize(writer, value, RequireSubclass(declared, value.GetType()));
        else
            JsonSerializer.Serialize(writer, value, declared);
    }

    /// <summary>False if no subclass can occur, or if the resolver cannot reproduce the given contract.</summary>
    private bool IsExtensible() => Options is { IsReadOnly: true, TypeInfoResolver: not null }
        && Options.TryGetTypeInfo(typeof(T), out JsonTypeInfo? resolved) && resolved == declared
        && Reachable().Any(type => IsOpen(type) || type.Type == typeof(object) || type.PolymorphismOptions is not null);

    private IEnumerable<JsonTypeInfo> Reachable()
    {
        HashSet<Type> seen = [];
        Stack<Type?> pending = new([typeof(T)]);
        while (pending.TryPop(out Type? next))
        {
            if (next is null || !seen.Add(next) || !Options.TryGetTypeInfo(next, out JsonTypeInfo? type))
                continue;
            yield return type;
            pending.Push(Nullable.GetUnderlyingType(next) ?? type.ElementType);
            foreach (JsonPropertyInfo member in type.Properties)
                pending.Push(member is { Get: not null, CustomConverter: null } ? member.PropertyType : null);
        }
    }

    /// <summary>The contract of a subclass, provided that a reader of the declared type can read it too.</summary>
    private JsonTypeInfo RequireSubclass(JsonTypeInfo parent, Type actual)
    {
        if (!Options.TryGetTypeInfo(actual, out JsonTypeInfo? own))
            throw Refusal($"add [JsonSerializable(typeof({actual.Name}))] to the JsonSerializerContext");
        bool isReadable = !NamesIn(parent).Except(NamesIn(own)).Any()
            && (parent.UnmappedMemberHandling ?? Options.UnmappedMemberHandling) == JsonUnmappedMemberHandling.Skip;
        return isReadable ? own : throw Refusal("declare it with its own type, or list it with [JsonDerivedType]");

        NotSupportedException Refusal(string remedy) =>
            new($"a {actual.Name} would lose data if it were sent as a {parent.Type.Name}; {remedy}");
    }

    private Contract Extend(HashSet<(Type Declared, Type Actual)> listed)
    {
        JsonSerializerOptions options =
            new(Options) { TypeInfoResolver = Options.TypeInfoResolver!.WithAddedModifier(Modify) };

        // A subclass may add a reference back to its owner, which is already being written.
        options.ReferenceHandler ??= listed.Count > 0 ? ReferenceHandler.IgnoreCycles : null;
        options.MakeReadOnly();
        return new((JsonTypeInfo<T>)options.GetTypeInfo(typeof(T)), listed);

        void Modify(JsonTypeInfo type)
        {
            if (listed.Any(each => each.Actual == type.Type))
                KeepOnlyData(type);
            if (!IsOpen(type))
                return;
            foreach ((_, Type actual) in listed.Where(each => each.Declared == type.Type))
            {
                type.PolymorphismOptions ??=
                    new() { UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToBaseType };
                type.PolymorphismOptions.DerivedTypes.Add(new(actual));
            }

            type.OnSerializing += value =>
            {
                if (AddsData(type.Type, value.GetType()) && !listed.Contains((type.Type, value.GetType())))
                    _found ??= (type.Type, value.GetType());
            };
        }
    }

    /// <param name="Checked">Reports a subclass that is not listed. Null if only the root is checked.</param>
    /// <param name="Listed">The subclasses found so far. Never changed.</param>
    private sealed record Contract(JsonTypeInfo<T>? Checked, HashSet<(Type Declared, Type Actual)> Listed);
}
