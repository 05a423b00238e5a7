using System.Globalization;
using System.Reflection;
using Broker.HttpApi.Errors;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.Primitives;

namespace Broker.HttpApi.Pipeline;

/// <summary>Decodes and checks path and query parameters before they are bound.</summary>
internal static class RouteParameters
{
    private const int MaxLength = 8192;

    public static void Prepare(HttpContext http)
    {
        if (http.GetEndpoint() is not RouteEndpoint endpoint)
            return;
        DecodePath(http, endpoint.RoutePattern);
        var bound = endpoint.Metadata.GetOrderedMetadata<IParameterBindingMetadata>();
        Dictionary<string, Type> query = new(StringComparer.OrdinalIgnoreCase);
        foreach (IParameterBindingMetadata parameter in bound)
        {
            ParameterInfo info = parameter.ParameterInfo;
            string name = info.GetCustomAttribute<FromQueryAttribute>()?.Name ?? parameter.Name;
            Type type = info.ParameterType;
            if (http.Request.RouteValues[name] is string value)
                Check(name, value, type);
            else if (parameter.HasTryParse || type == typeof(string))
                query[name] = type;
            if (query.ContainsKey(name) && !parameter.IsOptional && !http.Request.Query.ContainsKey(name))
                throw ProblemException.Invalid($"The query parameter '{name}' is missing.", "Add it to the URL.");
        }

        // A misspelled filter must not widen what a request reads or deletes.
        foreach ((string name, StringValues values) in bound.Count > 0 ? http.Request.Query : QueryCollection.Empty)
        {
            if (!query.TryGetValue(name, out Type? type))
            {
                throw ProblemException.Invalid(
                    $"Unknown query parameter '{name}'.",
                    query.Count == 0 ? "This route takes none." : $"This route takes {string.Join(", ", query.Keys)}.");
            }

            if (values.Count > 1)
                throw ProblemException.Invalid($"The query parameter '{name}' is repeated.", "Pass it once.");
            Check(name, values.ToString(), type);
        }
    }

    // Kestrel decodes everything but %2F, which would make the groups "a/b" and "a%2Fb" the same.
    private static void DecodePath(HttpContext http, RoutePattern pattern)
    {
        if (!http.Request.Path.Value!.Contains('%', StringComparison.Ordinal))
            return;
        string target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        string[] segments = target.Split('?')[0].Trim('/').Split('/');
        if (segments.Length != pattern.PathSegments.Count)
            throw ProblemException.Invalid("The path is ambiguous.", "Remove its '.' and '..' segments.");
        foreach ((string raw, RoutePatternPathSegment segment) in segments.Zip(pattern.PathSegments))
        {
            if (segment.Parts is [RoutePatternParameterPart parameter])
                http.Request.RouteValues[parameter.Name] = Uri.UnescapeDataString(raw);
        }
    }

    private static void Check(string name, string value, Type type)
    {
        if (value.Length > MaxLength && name is not ("cursor" or "after"))
            throw ProblemException.Invalid($"'{name}' is too long.", $"Use up to {MaxLength} characters.");
        string? expected = Type.GetTypeCode(Nullable.GetUnderlyingType(type) ?? type) switch
        {
            TypeCode.Int32 when !int.TryParse(value, CultureInfo.InvariantCulture, out _) => "a 32-bit integer",
            TypeCode.Int64 when !long.TryParse(value, CultureInfo.InvariantCulture, out _) => "a 64-bit integer",
            TypeCode.Boolean when !bool.TryParse(value, out _) => "true or false",
            _ => null,
        };
        if (expected is not null)
            throw Inputs.Invalid(name, value, expected);
    }
}
