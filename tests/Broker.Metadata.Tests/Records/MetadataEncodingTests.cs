using System.Buffers;
using System.Collections.Immutable;
using System.Reflection;
using Broker.Metadata.Fields;
using MessagePack;
using MessagePack.Resolvers;
using Xunit;

namespace Broker.Metadata.Tests;

/// <summary>Compares the generated formatters with the dynamic ones that wrote earlier releases' data.</summary>
public sealed class MetadataEncodingTests
{
    private static readonly Assembly Metadata = typeof(MetadataRecord).Assembly;

    private static readonly MessagePackSerializerOptions Dynamic = MetadataEncoding.Options.WithResolver(
        CompositeResolver.Create(MetadataEncoding.ModelFormatters, [StandardResolverAllowPrivate.Instance]));

    private readonly Random _random = new(1);

    public static TheoryData<string> Types => new(Metadata.GetTypes()
        .Where(type => type.IsDefined(typeof(MessagePackObjectAttribute))).Select(type => type.FullName!));

    [Theory]
    [MemberData(nameof(Types))]
    public void Bytes_match_the_dynamic_resolver(string name)
    {
        Type type = Metadata.GetType(name)!;
        Type declared = type.IsAssignableTo(typeof(MetadataRecord)) ? typeof(MetadataRecord) : type;
        for (int round = 0; round < 30; round++)
        {
            object value = Construct(type);
            byte[] expected = Encode(declared, value, Dynamic);
            Assert.Equal(expected, Encode(declared, value, MetadataEncoding.Options));
            Assert.Equal(Recode(declared, expected, Dynamic), Recode(declared, expected, MetadataEncoding.Options));
        }
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void Missing_and_unknown_members_are_read_as_by_the_dynamic_resolver(string name)
    {
        Type type = Metadata.GetType(name)!;
        byte[] whole = Encode(type, Construct(type), Dynamic);
        int members = new MessagePackReader(whole).ReadArrayHeader();
        for (int count = 0; count <= members + 2; count++)
        {
            var reader = new MessagePackReader(whole);
            var buffer = new ArrayBufferWriter<byte>();
            var writer = new MessagePackWriter(buffer);
            reader.ReadArrayHeader();
            writer.WriteArrayHeader(count);
            for (int key = 0; key < count; key++)
                writer.WriteRaw(key < members ? reader.ReadRaw().ToArray() : [0x91, 7]);
            writer.Flush();
            byte[] bytes = buffer.WrittenSpan.ToArray();
            Assert.Equal(Recode(type, bytes, Dynamic), Recode(type, bytes, MetadataEncoding.Options));
        }
    }

    private static byte[] Encode(Type type, object? value, MessagePackSerializerOptions options) =>
        MessagePackSerializer.Serialize(type, value, options);

    private static byte[] Recode(Type type, byte[] bytes, MessagePackSerializerOptions options) =>
        Encode(type, MessagePackSerializer.Deserialize(type, bytes, options), Dynamic);

    private object Construct(Type type)
    {
        ConstructorInfo constructor = type.GetConstructors().MaxBy(each => each.GetParameters().Length)!;
        object value = constructor.Invoke([.. constructor.GetParameters().Select(each => Any(each.ParameterType))]);
        foreach (PropertyInfo property in type.GetProperties().Where(each => each.IsDefined(typeof(KeyAttribute))))
            property.SetValue(value, _random.Next(6) == 0 ? null : Any(property.PropertyType));
        return value;
    }

    private object Any(Type type) => type switch
    {
        _ when Nullable.GetUnderlyingType(type) is { } inner => Any(inner),
        { IsEnum: true } => Enum.ToObject(type, _random.Next(4)),
        { Name: nameof(Int32) } => (int)_random.NextInt64() >> _random.Next(32),
        { Name: nameof(Int64) } => _random.NextInt64(long.MinValue, long.MaxValue) >> _random.Next(64),
        { IsPrimitive: true } => Convert.ChangeType(_random.Next(3), type),
        { Name: nameof(String) } => _random.GetString("aZ.é", _random.Next(40)),
        { Name: nameof(Guid) } => new Guid(_random.GetHexString(32)),
        { IsArray: true } => Call(nameof(AnyArray), type.GetElementType()!),
        { IsGenericType: true } => Call("Any" + type.Name.Split('`')[0], type.GenericTypeArguments),
        { Name: nameof(FieldTable) } => FieldTable.Of(AnyArray<string>().Select(text => (text, FieldValue.Of(text)))),
        { IsAbstract: true } =>
            Construct(_random.GetItems(type.GetCustomAttributes<UnionAttribute>().ToArray(), 1)[0].SubType),
        _ => Construct(type),
    };

    private object Call(string method, params Type[] arguments) =>
        (GetType().GetMethod(method, BindingFlags.NonPublic | BindingFlags.Instance)
            ?? throw new MissingMethodException(nameof(MetadataEncodingTests), method))
        .MakeGenericMethod(arguments).Invoke(this, null)!;

    internal T[] AnyArray<T>() => [.. Enumerable.Range(0, _random.Next(4)).Select(_ => (T)Any(typeof(T)))];

    internal ImmutableArray<T> AnyImmutableArray<T>() => [.. AnyArray<T>()];

    internal ImmutableSortedDictionary<TKey, TValue> AnyImmutableSortedDictionary<TKey, TValue>()
        where TKey : notnull =>
        AnyArray<TKey>().Distinct().ToImmutableSortedDictionary(key => key, _ => (TValue)Any(typeof(TValue)));
}
