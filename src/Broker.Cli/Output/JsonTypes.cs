using System.Text.Json.Serialization;
using Broker.Cli.Commands.Cluster;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Tracing;
using Broker.Storage.Inspection;

namespace Broker.Cli.Output;

/// <summary>Types printed with all their properties, by <c>JsonValue.Create(value, JsonTypes.Default.T)</c>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(IReadOnlyList<QueueReader>))]
[JsonSerializable(typeof(IReadOnlyList<QueueReceiver>))]
[JsonSerializable(typeof(ActiveConsumer))]
[JsonSerializable(typeof(DumpedEntry))]
[JsonSerializable(typeof(Leaver))]
[JsonSerializable(typeof(QueuePolicies))]
[JsonSerializable(typeof(TracedRecord))]
[JsonSerializable(typeof(TraceGap))]
[JsonSerializable(typeof(VerifyReport))]
internal sealed partial class JsonTypes : JsonSerializerContext;
