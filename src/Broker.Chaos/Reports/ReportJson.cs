using System.Text.Json;
using System.Text.Json.Serialization;

namespace Broker.Chaos.Reports;

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true)]
[JsonSerializable(typeof(RunFacts))]
internal sealed partial class ReportJson : JsonSerializerContext;
