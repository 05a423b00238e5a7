using System.ComponentModel;
using System.Text.Json.Serialization;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Subjects;
using Broker.Protocol;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;
using Broker.Server.Services;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Broker.HttpApi.Errors;

/// <summary>The body of every error response.</summary>
internal sealed record Problem(string Title, int Status, string Code, string Detail, string Remedy)
{
    public const string MediaType = "application/problem+json";

    [Description("Distinguishes the refusals that share a code, such as PROTECTED and NOT_EMPTY.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Reason { get; init; }

    [Description("The name of the resource or config that the reason concerns.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Subject { get; init; }

    [Description("If a request may have taken effect in part: the result of each record or receipt, in order.")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ItemResult>? Results { get; init; }

    /// <summary>Null if the failure is a defect.</summary>
    public static Problem? From(Exception failure) => failure switch
    {
        ProblemException known => Of(known.Status, known.Code, known.Message, known.Remedy) with
        {
            Reason = known.Cause is { } cause ? ErrorText.NameOf(cause.Reason) : null,
            Subject = known.Cause?.Subject,
            Results = known.Results,
        },
        AdminException failed => From(KafkaErrors.Of(failed.Result)),
        SchemaRequestException registry => From(RegistryAccess.ProblemOf(registry)),
        BadHttpRequestException bad => Of(bad.StatusCode, "INVALID_REQUEST", bad.Message, KafkaErrors.InvalidRemedy),
        _ => CallerClient.ProblemOf(failure) is { } known ? From(known) : null,
    };

    public static Problem Of(int status, string code, string detail, string remedy) =>
        new(ReasonPhrases.GetReasonPhrase(status), status, code, detail, remedy);
}

internal sealed record ItemResult(
    [property: Description("succeeded, failed (safe to repeat) or unknown (may have taken effect).")] string Status,
    int? Partition,
    long? Offset,
    string? Code)
{
    public const string Succeeded = "succeeded";
    public const string Failed = "failed";
    public const string Unknown = "unknown";

    public static ItemResult Of(int? partition, long? offset, RouteError? error) => error is null
        ? new(Succeeded, partition, offset, null)
        : new(error.MayHaveSucceeded ? Unknown : Failed, partition, offset, ErrorText.NameOf(error.Code));
}
