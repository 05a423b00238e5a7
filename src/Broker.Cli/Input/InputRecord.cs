using Broker.Client;
using Broker.Schemas.Records;

namespace Broker.Cli.Input;

/// <summary>A parsed record. A key or value that has a schema is still JSON.</summary>
internal sealed record InputRecord(ProducerRecord Record, InputSchema? Key = null, InputSchema? Value = null);

/// <param name="Original">The bytes from which the JSON was decoded.</param>
internal sealed record InputSchema(SchemaChoice Choice, byte[]? Original = null);
