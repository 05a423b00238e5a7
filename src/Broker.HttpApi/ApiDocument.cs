using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Records;
using Broker.HttpApi.Subjects;
using Broker.Server.Configuration;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Broker.HttpApi;

/// <summary>Adds what all routes share to the OpenAPI document.</summary>
internal static class ApiDocument
{
    private static readonly Dictionary<string, string> Parameters = new()
    {
        ["search"] = "Only names that contain this text, in any case.",
        ["after"] = "The previous page's `next`.",
        ["limit"] = "The most items to return. Default: 100.",
        ["sort"] = "A column, such as `name`, `bytes` or `lag`. The error for an unknown one lists all of them.",
        ["descending"] = "Reverses the order.",
        ["usage"] = "Adds each item's current counts and rates.",
        ["from"] = "`earliest`, `latest`, an offset, or -N for the last N offsets of each partition.",
        ["time"] = "Start at the first record at or after this time: Unix milliseconds or ISO 8601.",
        ["cursor"] = "The previous response's `cursor`. Replaces partition, from and time.",
        ["waitMs"] = "How long to wait for the first record, up to 60000. Default: 0.",
        ["encoding"] = "`text` (default), `json`, `base64`, or `schema` to decode with the schema registry. "
            + "Bytes that do not fit fall back to text or base64.",
        ["original"] = "With the schema encoding: adds the stored bytes to every decoded key and value.",
        ["virtualHost"] = "Default: all in a list, and otherwise `/`.",
        ["builtIn"] = "Includes the `amq.` exchanges that every virtual host has.",
        ["deleted"] = "Includes soft-deleted subjects.",
        ["version"] = "A number, or `latest`.",
        ["isolation"] = "`read_committed` (default) or `read_uncommitted`.",
    };

    public static void Configure(OpenApiOptions options)
    {
        options.ShouldInclude =
            route => $"/{route.RelativePath}".StartsWith(ApiRoutes.Prefix, StringComparison.Ordinal);
        options.AddOperationTransformer((operation, context, _) =>
        {
            foreach (IOpenApiParameter parameter in operation.Parameters ?? [])
                parameter.Description ??= Parameters.GetValueOrDefault(parameter.Name ?? "");
            if (operation.RequestBody?.Content is { } bodies)
            {
                foreach (string lines in JsonBody.LineTypes.Where(bodies.ContainsKey))
                    bodies[lines] = new() { Schema = new OpenApiSchemaReference(nameof(NewRecord), context.Document) };
            }

            var problem = new OpenApiSchemaReference(nameof(Problem), context.Document);
            (operation.Responses ??= [])["default"] = new OpenApiResponse
            {
                Description = "An error, with its cause and remedy.",
                Content = new Dictionary<string, OpenApiMediaType> { [Problem.MediaType] = new() { Schema = problem } },
            };
            return Task.CompletedTask;
        });
        options.AddDocumentTransformer(DescribeAsync);
    }

    private static async Task DescribeAsync(
        OpenApiDocument document, OpenApiDocumentTransformerContext context, CancellationToken token)
    {
        document.Info = new OpenApiInfo
        {
            Title = "Broker HTTP API",
            Version = ProductVersion.Number,
            Description = $"Bodies are JSON, nested at most {JsonBody.MaxDepth} deep and at most "
                + "http.api.max.request.bytes long (default: 8 MiB). Times are Unix milliseconds.",
        };
        document.Servers = [new OpenApiServer { Url = "/" }];
        document.AddComponent(nameof(Problem), await context.GetOrCreateSchemaAsync(typeof(Problem), null, token));

        // The generator cannot infer the type of a property that has its own converter.
        if (document.Components?.Schemas?.TryGetValue(nameof(SchemaText), out IOpenApiSchema? text) == true
            && text.Properties is { } properties)
        {
            properties["schema"] = new OpenApiSchema { Type = JsonSchemaType.String };
        }

        document.Security = [[]];
        foreach (string scheme in (string[])["basic", "bearer"])
        {
            document.AddComponent(
                scheme, new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = scheme });
            document.Security.Add(new() { [new OpenApiSecuritySchemeReference(scheme, document)] = [] });
        }
    }
}
