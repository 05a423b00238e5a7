using Broker.HttpApi.Errors;
using Broker.Schemas;
using Broker.Schemas.Records;

namespace Broker.HttpApi.Subjects;

/// <summary>Converts payloads with the schemas that the caller may read.</summary>
internal sealed class RegistryConverter(ApiCall call, string topic, bool isKey)
    : PayloadConverter(topic, isKey, TimeProvider.System)
{
    public override int MaxJsonBytes => (int)Math.Min(base.MaxJsonBytes, call.Limits.Memory.Capacity);

    protected override async Task<ParsedSchema> GetSchemaAsync(int id, CancellationToken token) =>
        await RegistryAccess.Of(call).GetParsedAsync(call.Context, id);

    protected override async Task<int> GetIdAsync(string subject, int? version, CancellationToken token) =>
        (await RegistryAccess.Of(call).GetVersionAsync(call.Context, subject, version)).Schema.Id;

    protected override (string Reason, bool IsOutage)? Explain(Exception failure) =>
        Problem.From(failure) is { } problem ? (problem.Detail, problem.Status is 429 or >= 500) : null;
}
