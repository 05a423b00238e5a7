using System.Collections.Concurrent;
using Broker.Chaos.Clusters;
using Broker.Chaos.Programs;
using Broker.Cli.Commands.Subjects;
using Broker.Cli.Input;
using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Schemas;

namespace Broker.Cli.Commands.Chaos;

/// <summary>The schemas of <c>chaos exec</c>. A registry outage never makes a record look invalid.</summary>
/// <param name="inputSubject">Its schema encodes the input, if it is among the files.</param>
internal sealed class RegistrySchemas(IReadOnlyList<SchemaFile> files, string? inputSubject) : IValueSchemas
{
    /// <summary>Binary data can look like any schema id.</summary>
    private const int MaxLookups = 1000;

    private readonly ConcurrentDictionary<int, ParsedSchema?> _schemas = [];
    private SchemaRegistryClient? _registry;
    private (int Id, ParsedSchema Schema)? _input;

    public bool HasFiles => files.Count > 0;

    public async Task StartAsync(IReadOnlyList<Uri> registries, ClientOptions connection, CancellationToken token)
    {
        _registry = new(new SchemaRegistryOptions { Urls = registries, Tls = connection.Tls, Sasl = connection.Sasl });
        foreach (SchemaFile file in files)
        {
            try
            {
                SchemaDefinition schema = await file.LoadAsync(_registry, token);
                int id = await _registry.RegisterAsync(file.Subject, schema, normalize: false, token);
                ParsedSchema parsed = _schemas[id] = await ParseAsync(schema, token);
                if (file.Subject == inputSubject)
                    _input = (id, parsed);
            }
            catch (Exception failure) when (failure is UsageException or SchemaRegistryException)
            {
                throw new ClusterException($"--schema {file.Path}: {failure.Message}", failure);
            }
        }
    }

    public byte[] Encode(byte[] value)
    {
        try
        {
            return _input is var (id, schema) ? WireFormat.Frame(id, schema.FromJson(value)) : value;
        }
        catch (PayloadException invalid)
        {
            throw new ClusterException(
                $"the input does not match --schema: {invalid.Error}; pass a complete JSON value as --template");
        }
    }

    public async Task<byte[]?> DecodeAsync(byte[]? value, CancellationToken token)
    {
        if (!WireFormat.TryRead(value, out int id, out _) || id < 1)
            return value;
        try
        {
            if (!_schemas.ContainsKey(id) && _schemas.Count < MaxLookups)
                _schemas[id] = await ParseAsync(await _registry!.GetSchemaAsync(id, token), token);
        }
        catch (SchemaRegistryException outage) when (outage.IsTransient)
        {
            throw new IOException(outage.Message, outage);
        }
        catch (Exception invalid) when (invalid is SchemaRegistryException or SchemaException)
        {
            _schemas[id] = null;
        }

        return Decode(value);
    }

    public byte[]? Decode(byte[]? value)
    {
        try
        {
            return WireFormat.TryRead(value, out int id, out ReadOnlySpan<byte> payload)
                ? _schemas.GetValueOrDefault(id)?.ToJson(payload) ?? value
                : value;
        }
        catch (PayloadException)
        {
            return value;
        }
    }

    public void Dispose() => _registry?.Dispose();

    private async Task<ParsedSchema> ParseAsync(SchemaDefinition schema, CancellationToken token) =>
        schema.Parse(await _registry!.ResolveReferencesAsync(schema, token));
}
