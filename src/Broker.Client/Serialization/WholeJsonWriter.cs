using System.Buffers;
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

    private readonly Subclasses _subclasses = Subclasses.ForJson();

    // A lost update only makes a later write find its subclass again.
    private volatile Contract? _contract;

    private JsonSerializerOptions Options => declared.Options;

    public void Write(T value, IBufferWriter<byte> output)
    {
        Contract contract = _contract ??= IsExtensible() ? Extend([]) : new(null, []);
        while (contract.Checked is { } type)
        {
            try
            {
                WriteAtomically(value, type, output);
                return;
            }
            catch (NewSubclassException found)
            {
                RequireSubclass(Options.GetTypeInfo(found.Declared), found.Actual);
                _contract = contract = Extend([.. contract.Listed, (found.Declared, found.Actual)]);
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

    private static bool IsOpen(JsonTypeInfo type) =>
        type is { Kind: JsonTypeInfoKind.Object, Type.IsSealed: false, PolymorphismOptions: null };

    // JsonSourceGenerationMode.Serialization generates code without a contract that could be extended.
    private static bool MayLackMetadata(JsonTypeInfo type) =>
        type is { Kind: JsonTypeInfoKind.Object, OriginatingResolver: JsonSerializerContext, Properties.Count: 0 };

    private static IEnumerable<string> NamesIn(JsonTypeInfo type) =>
        type.Properties.Where(member => member.Get is not null).Select(member => member.Name);

    private Utf8JsonWriter WriterFor(IBufferWriter<byte> output) =>
        new(output, new() { Encoder = Options.Encoder, Indented = Options.WriteIndented });

    private void WriteAtomically(T value, JsonTypeInfo<T> type, IBufferWriter<byte> output)
    {
        ArrayBufferWriter<byte> scratch = _scratch ?? new();
        _scratch = null;
        scratch.ResetWrittenCount();
        using (Utf8JsonWriter writer = WriterFor(scratch))
            JsonSerializer.Serialize(writer, value, type);
        output.Write(scratch.WrittenSpan);
        _scratch = scratch.Capacity <= MaxKeptScratch ? scratch : null;
    }

    private void WriteCheckingRoot(T value, IBufferWriter<byte> output)
    {
        using Utf8JsonWriter writer = WriterFor(output);
        if (IsOpen(declared) && value is not null && _subclasses.AddsData(typeof(T), value.GetType()))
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
        options.MakeReadOnly();
        return new((JsonTypeInfo<T>)options.GetTypeInfo(typeof(T)), listed);

        void Modify(JsonTypeInfo type)
        {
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
                if (_subclasses.AddsData(type.Type, value.GetType()) && !listed.Contains((type.Type, value.GetType())))
                    throw new NewSubclassException(type.Type, value.GetType());
            };
        }
    }

    /// <param name="Checked">Throws for a subclass that is not listed. Null if only the root is checked.</param>
    /// <param name="Listed">The subclasses found so far. Never changed.</param>
    private sealed record Contract(JsonTypeInfo<T>? Checked, HashSet<(Type Declared, Type Actual)> Listed);

    private sealed class NewSubclassException(Type declared, Type actual) : Exception
    {
        public Type Declared => declared;

        public Type Actual => actual;
    }
}
