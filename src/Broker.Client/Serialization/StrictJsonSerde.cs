using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Broker.Client.Serialization;

/// <summary>JSON that must have a value for every member that is not nullable. Thread-safe.</summary>
internal sealed class StrictJsonSerde<T> : ISerde<T>
{
    private readonly ISerde<T> _json;

    public StrictJsonSerde(JsonSerializerOptions lenient)
    {
        JsonSerializerOptions strict = new(lenient)
        {
            RespectNullableAnnotations = true,
            RespectRequiredConstructorParameters = true,
            TypeInfoResolver = lenient.TypeInfoResolver?.WithAddedModifier(RequireMembers),
        };
        strict.MakeReadOnly();
        _json = Serdes.Json((JsonTypeInfo<T>)strict.GetTypeInfo(typeof(T)));
    }

    public void Serialize(T value, IBufferWriter<byte> output) => _json.Serialize(value, output);

    public T Deserialize(ReadOnlySpan<byte> data) => _json.Deserialize(data)
        ?? throw new JsonException($"JSON null is not a valid {typeof(T).Name}; send a tombstone instead.");

    private static void RequireMembers(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo member in type.Properties.Where(each => !each.IsExtensionData))
        {
            // Whatever this serde can omit when it writes must be optional when it reads.
            bool isOptional = member.IsSetNullable || member.Get is null || member.ShouldSerialize is not null
                || (member.PropertyType.IsValueType
                    && type.Options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault);
            if (member.AssociatedParameter is { IsMemberInitializer: false } parameter)
                member.IsRequired = IsMarkedRequired(member) || !(isOptional || parameter.HasDefaultValue);
            else if (member.Set is not null && !isOptional)
                member.IsRequired = true;
        }
    }

    private static bool IsMarkedRequired(JsonPropertyInfo member) =>
        member.AttributeProvider?.IsDefined(typeof(JsonRequiredAttribute), inherit: true) == true;
}
