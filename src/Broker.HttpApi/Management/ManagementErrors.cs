using System.Text.Json.Nodes;
using Broker.HttpApi.Errors;
using Broker.Protocol;
using Microsoft.AspNetCore.Http;

namespace Broker.HttpApi.Management;

/// <summary>Gives a problem RabbitMQ's status code and body.</summary>
internal static class ManagementErrors
{
    public static ProblemException NotFound() => KafkaErrors.Of(ErrorCode.ResourceNotFound, "Not Found");

    public static ProblemException Invalid(string reason) => ProblemException.Invalid(reason, "");

    /// <param name="error">RabbitMQ's name, which unlike the broker's own codes is in lower case.</param>
    public static ProblemException Of(int status, string error, string reason) => new(status, error, reason, "");

    public static Task WriteAsync(HttpContext http, Problem problem)
    {
        (int status, string name) = problem.Status switch
        {
            int own when char.IsLower(problem.Code[0]) => (own, problem.Code),
            401 => (401, "not_authorized"),
            403 when problem.Code.EndsWith("AUTHORIZATION_FAILED", StringComparison.Ordinal) => (401, "not_authorised"),
            404 => (404, http.Request.Method is "PUT" or "POST" ? "not_found" : "Object Not Found"),
            400 or 409 => (400, "bad_request"),
            501 => (501, "not_supported"),
            503 or 504 => (503, "service_unavailable"),
            int other => (other, problem.Title),
        };

        // The remedies of invalid requests name the routes of the broker's own API. A denial has its own remedy.
        string reason = name == "Object Not Found" ? "Not Found"
            : status is 400 or 404 || name == "not_authorised" ? problem.Detail
            : $"{problem.Detail} {problem.Remedy}".TrimEnd();
        return ManagementCall.WriteAsync(http, new JsonObject { ["error"] = name, ["reason"] = reason }, status);
    }
}
