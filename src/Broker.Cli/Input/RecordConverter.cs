using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Schemas;
using Broker.Schemas.Records;

namespace Broker.Cli.Input;

/// <summary>Converts a topic's keys and values to and from JSON.</summary>
internal sealed class RecordConverter(RegistryConnection connection, string topic)
{
    public PayloadConverter Keys { get; } = new Converter(connection, topic, isKey: true);

    public PayloadConverter Values { get; } = new Converter(connection, topic, isKey: false);

    /// <summary>Fails now if there is no registry to use, instead of for every record.</summary>
    public static async Task<RecordConverter> OpenAsync(
        RegistryConnection connection, string topic, CancellationToken token)
    {
        await connection.GetAsync(token);
        return new RecordConverter(connection, topic);
    }

    /// <exception cref="FormatException">The JSON does not match its schema.</exception>
    public async ValueTask<ProducerRecord> EncodeAsync(InputRecord input, CancellationToken token)
    {
        ProducerRecord record = input.Record;
        if (input.Key is { } keySchema && record.Key is { } key)
            record = record with { Key = await Keys.EncodeAsync(key, keySchema.Choice, keySchema.Original, token) };
        if (input.Value is { } schema && record.Value is { } value)
            record = record with { Value = await Values.EncodeAsync(value, schema.Choice, schema.Original, token) };
        return record;
    }

    private sealed class Converter(RegistryConnection connection, string topic, bool isKey)
        : PayloadConverter(topic, isKey, TimeProvider.System)
    {
        protected override async Task<ParsedSchema> GetSchemaAsync(int id, CancellationToken token)
        {
            ISchemaRegistryClient registry = await connection.GetAsync(token);
            SchemaDefinition schema = await registry.GetSchemaAsync(id, token);
            return schema.Parse(await registry.ResolveReferencesAsync(schema, token));
        }

        protected override async Task<int> GetIdAsync(string subject, int? version, CancellationToken token) =>
            (await (await connection.GetAsync(token)).GetVersionAsync(subject, version, token: token)).Id;

        protected override (string Reason, bool IsOutage)? Explain(Exception failure) => failure switch
        {
            SchemaRegistryException refused => (refused.Message, refused.IsTransient),
            SchemaException or InvalidDataException => (failure.Message, false),
            _ => null,
        };
    }
}
