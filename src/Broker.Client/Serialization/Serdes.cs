using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Broker.Client.Serialization;
using MessagePack;

namespace Broker.Client;

/// <summary>Built-in serdes. Strings, numbers and GUIDs have the same bytes as in Kafka's Java client.</summary>
public static class Serdes
{
    private const string UsesReflection = "Pass a source-generated JsonTypeInfo when trimming or using Native AOT.";

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>UTF-8. Invalid text is an error, and is never replaced.</summary>
    public static ISerde<string> String { get; } = Create((text, to) => Utf8.GetBytes(text, to), Utf8Text);

    /// <summary>Raw bytes. Each read allocates a new array.</summary>
    public static ISerde<byte[]> Bytes { get; } = Create<byte[]>((bytes, to) => to.Write(bytes), d => d.ToArray());

    /// <summary>Bytes that the application may keep. Default memory, as from a null array, is sent as null.</summary>
    public static ISerde<ReadOnlyMemory<byte>> Memory { get; } = new PooledMemorySerde(null);

    /// <summary>Like <see cref="Memory"/> without allocating: the bytes are valid only until the next read.</summary>
    public static ISerde<ReadOnlyMemory<byte>> PooledMemory { get; } = new PooledMemorySerde(null);

    /// <summary>Two bytes, big-endian.</summary>
    public static ISerde<short> Int16 { get; } =
        Fixed(2, BinaryPrimitives.WriteInt16BigEndian, BinaryPrimitives.ReadInt16BigEndian);

    /// <summary>Four bytes, big-endian.</summary>
    public static ISerde<int> Int32 { get; } =
        Fixed(4, BinaryPrimitives.WriteInt32BigEndian, BinaryPrimitives.ReadInt32BigEndian);

    /// <summary>Eight bytes, big-endian.</summary>
    public static ISerde<long> Int64 { get; } =
        Fixed(8, BinaryPrimitives.WriteInt64BigEndian, BinaryPrimitives.ReadInt64BigEndian);

    /// <summary>Four bytes of IEEE 754, big-endian.</summary>
    public static ISerde<float> Single { get; } =
        Fixed(4, BinaryPrimitives.WriteSingleBigEndian, BinaryPrimitives.ReadSingleBigEndian);

    /// <summary>Eight bytes of IEEE 754, big-endian.</summary>
    public static ISerde<double> Double { get; } =
        Fixed(8, BinaryPrimitives.WriteDoubleBigEndian, BinaryPrimitives.ReadDoubleBigEndian);

    /// <summary>The 36-character text form.</summary>
    public static ISerde<Guid> Guid { get; } =
        Fixed<Guid>(36, (to, id) => id.TryFormat(to, out _), data => System.Guid.Parse(data));

    private static object[] BuiltIn { get; } =
    [
        String, Bytes, Memory, Int16, Int32, Int64, Single, Double, Guid,
        Nullable(Int16), Nullable(Int32), Nullable(Int64), Nullable(Single), Nullable(Double), Nullable(Guid),
    ];

    /// <summary>The built-in serde for a string, bytes, a number or a GUID.</summary>
    /// <exception cref="ArgumentException">There is none for this type.</exception>
    public static ISerde<T> For<T>() => Find<T>() ?? throw new ArgumentException(
        $"{typeof(T).Name} has no built-in serde; pass one, such as Serdes.StrictJson<{typeof(T).Name}>()");

    /// <summary>Like <see cref="For{T}"/>, but returns null if there is no built-in serde.</summary>
    public static ISerde<T>? Find<T>() => BuiltIn.OfType<ISerde<T>>().FirstOrDefault();

    /// <summary>
    /// JSON that fails with a <see cref="JsonException"/> if it is null, or if a member that is not nullable is null or
    /// missing. A constructor parameter with a default value may be missing. Unknown members are ignored.
    /// </summary>
    /// <param name="type">Source-generated metadata, which works under Native AOT.</param>
    public static ISerde<T> StrictJson<T>(JsonTypeInfo<T> type) => new StrictJsonSerde<T>(type.Options);

    /// <summary>Strict JSON by reflection. The default options are <see cref="JsonSerializerOptions.Web"/>.</summary>
    [RequiresUnreferencedCode(UsesReflection)]
    [RequiresDynamicCode(UsesReflection)]
    public static ISerde<T> StrictJson<T>(JsonSerializerOptions? options = null)
    {
        options ??= JsonSerializerOptions.Web;
        options.MakeReadOnly(populateMissingResolver: true);
        return new StrictJsonSerde<T>(options);
    }

    /// <summary>Lenient JSON with source-generated metadata, which works under Native AOT.</summary>
    public static ISerde<T> Json<T>(JsonTypeInfo<T> type) => Create<T>(
        new WholeJsonWriter<T>(type).Write,
        data => JsonSerializer.Deserialize(data.StartsWith(Encoding.UTF8.Preamble) ? data[3..] : data, type)!);

    /// <summary>Lenient JSON by reflection. The default options are <see cref="JsonSerializerOptions.Web"/>.</summary>
    [RequiresUnreferencedCode(UsesReflection)]
    [RequiresDynamicCode(UsesReflection)]
    public static ISerde<T> Json<T>(JsonSerializerOptions? options = null)
    {
        options ??= JsonSerializerOptions.Web;
        options.MakeReadOnly(populateMissingResolver: true);
        return Json((JsonTypeInfo<T>)options.GetTypeInfo(typeof(T)));
    }

    /// <summary>MessagePack. Under Native AOT, the options need explicit or generated formatters.</summary>
    public static ISerde<T> MessagePack<T>(MessagePackSerializerOptions options)
    {
        // Records come from other programs; this limits their nesting depth.
        if (options.Security == MessagePackSecurity.TrustedData)
            options = options.WithSecurity(MessagePackSecurity.UntrustedData);
        MessagePackSerializerOptions writing = options.WithResolver(new WholeValueResolver(options.Resolver));
        return Create<T>(
            (value, output) => MessagePackSerializer.Serialize(output, value, KeyScope.IsActive ? options : writing),
            data => MessagePackSerializer.Deserialize<T>(data.ToArray(), options));
    }

    /// <summary>
    /// The form of a serde with which producers write keys. A key's bytes select its partition, so the JSON and
    /// MessagePack serdes write only its declared type, also where another serde calls them.
    /// </summary>
    public static ISerde<T> ForKeys<T>(ISerde<T> serde) => KeyScope.Wrap(serde);

    /// <summary>Lets a value type be sent as a null key or tombstone.</summary>
    public static ISerde<T?> Nullable<T>(ISerde<T> serde)
        where T : struct => serde is IAsyncSerde<T> waiting
        ? new NullableAsyncSerde<T>(waiting)
        : Create<T?>((value, output) => serde.Serialize(value!.Value, output), data => serde.Deserialize(data));

    /// <summary>A serde from two functions.</summary>
    public static ISerde<T> Create<T>(
        Action<T, IBufferWriter<byte>> serialize, Func<ReadOnlySpan<byte>, T> deserialize) =>
        new DelegateSerde<T>(serialize, deserialize);

    private static string Utf8Text(ReadOnlySpan<byte> data) => Utf8.GetString(data);

    private static ISerde<T> Fixed<T>(int size, Action<Span<byte>, T> write, Func<ReadOnlySpan<byte>, T> read) =>
        Create<T>(
            (value, output) =>
            {
                write(output.GetSpan(size), value);
                output.Advance(size);
            },
            data => data.Length == size
                ? read(data)
                : throw new FormatException($"{typeof(T).Name} needs {size} bytes, but there are {data.Length}"));

    private sealed class DelegateSerde<T>(
        Action<T, IBufferWriter<byte>> serialize, Func<ReadOnlySpan<byte>, T> deserialize) : ISerde<T>
    {
        public void Serialize(T value, IBufferWriter<byte> output) => serialize(value, output);

        public T Deserialize(ReadOnlySpan<byte> data) => deserialize(data);
    }
}
