using Broker.HttpApi.Errors;
using Broker.Protocol;
using Broker.Schemas;
using Broker.Server.Routing.Schemas;

namespace Broker.HttpApi.Subjects;

/// <summary>The broker's schema registry, and its errors in the form of this API.</summary>
internal static class RegistryAccess
{
    public static ISchemaService<ParsedSchema>? Find(ApiCall call) =>
        call.Node.Extensions?.Find<ISchemaSource<ParsedSchema>>()?.Schemas;

    public static ISchemaService<ParsedSchema> Of(ApiCall call) => Find(call) ?? throw new ProblemException(
        503, "SCHEMA_REGISTRY_NOT_AVAILABLE", "This broker is stopping, or runs without a schema registry.",
        "Use another broker.");

    public static ProblemException ProblemOf(SchemaRequestException failure)
    {
        (int status, string code, string? remedy) = (failure.Status, failure.Code) switch
        {
            (403, _) => (403, "SUBJECT_AUTHORIZATION_FAILED",
                "Ask an administrator to grant the permission with 'broker acl add --subject'."),
            (404, 40401) => (404, "SUBJECT_NOT_FOUND",
                "GET /api/v1/subjects lists subjects, and 'broker schema register' creates one."),
            (404, _) => (404, "SCHEMA_NOT_FOUND", "Check the id or version against the subject's versions."),
            (409, _) => (409, "INCOMPATIBLE_SCHEMA", "Change the schema, or the subject's compatibility level."),
            (429, _) => (429, "OVERLOADED", "Retry shortly, or use another broker."),
            ( >= 500, _) => (503, "SCHEMA_REGISTRY_NOT_AVAILABLE", KafkaErrors.UnavailableRemedy),
            _ => (400, "INVALID_REQUEST", null),
        };
        return remedy is null
            ? KafkaErrors.Of(ErrorCode.InvalidRequest, failure.Message)
            : new(status, code, failure.Message, remedy);
    }
}
