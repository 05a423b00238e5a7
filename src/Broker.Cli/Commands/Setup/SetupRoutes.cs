using System.Text;
using Broker.Cli.Output;
using Broker.HttpApi;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Model.Acls;
using Broker.Protocol.Input;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Files;
using Broker.Yaml;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.Cli.Commands.Setup;

/// <summary>
/// <c>broker export</c>, and <c>broker apply</c> without <c>--yes</c>, over HTTP. They run as the caller, and change
/// nothing. The executable adds them, because setup files also work with Apache Kafka, and so belong to the CLI.
/// </summary>
internal static class SetupRoutes
{
    /// <summary>The memory for the syntax tree.</summary>
    private const int MemoryPerFileByte = 32;

    /// <summary>The memory for a declared resource and its change.</summary>
    private const int MemoryPerResource = 2 << 10;

    /// <summary>The memory for a topic's configs, including those that it inherits.</summary>
    private const int MemoryPerTopic = 8 << 10;

    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(20);

    /// <summary>A run can take a core for seconds.</summary>
    private static readonly SemaphoreSlim OneAtATime = new(1);

    public static void Map(IEndpointRouteBuilder api)
    {
        RouteGroupBuilder routes = api.MapGroup("/setup").WithTags("Setup");
        routes.MapGet("", ExportAsync).WithName("exportSetup")
            .WithSummary("Export the cluster as a YAML setup file; prefix and only are lists with commas");
        routes.MapPost("/plan", PlanAsync).WithName("planSetup")
            .WithSummary("Return the plan for the setup file in the body, as `broker apply --format json` prints it");
    }

    internal static Task<IResult> ExportAsync(ApiCall call, string? prefix, string? only)
    {
        call.RequireCluster(AclOperation.Describe);
        return RunAsync(call, fileBytes: 0, async () =>
        {
            SetupExport export = await SetupExport.ReadAsync(call.Client, ScopeOf(prefix, only), call.Token);
            string notes = string.Concat(export.Notes.Select(note => $"# note: {PlainText.Line(note)}\n"));
            return Results.Text(notes + YamlOutput.Of(export.ToDocument()), "application/yaml", Encoding.UTF8);
        });
    }

    internal static async Task<IResult> PlanAsync(ApiCall call, string? prefix, string? only, bool? prune)
    {
        call.RequireCluster(AclOperation.Describe);
        string text = await ReadFileAsync(call);
        return await RunAsync(call, text.Length, async () =>
        {
            PlanOptions options = new()
            {
                Scope = ScopeOf(prefix, only),
                Prune = prune == true,
                Caller = call.UserName,
                ReadsPasswords = false,
            };
            var file = SetupFile.Parse("file", text, FileLimits.InBroker);
            call.Reserve((long)MemoryPerResource * file.ResourceCount);
            SetupPlan plan = await SetupPlan.CreateAsync(call.Client, file, options, call.Token);
            return Results.Text(Json.Line(PlanOutput.ToJson(plan)), JsonBody.MediaType, Encoding.UTF8);
        });
    }

    private static async Task<IResult> RunAsync(ApiCall call, int fileBytes, Func<Task<IResult>> route)
    {
        if (!await OneAtATime.WaitAsync(TurnTimeout, call.Token))
            throw ProblemException.Overloaded("This broker is exporting or planning another setup file.");
        try
        {
            long topics = call.Node.Cluster!.Image.Topics.Count;
            await call.ReserveAsync(((long)MemoryPerFileByte * fileBytes) + (MemoryPerTopic * topics));
            return await route();
        }
        catch (Exception mistakes) when (mistakes is UsageException or InputException)
        {
            throw ProblemException.Invalid(mistakes.Message, "Correct the file, the scope or your permissions.");
        }
        finally
        {
            OneAtATime.Release();
        }
    }

    private static async Task<string> ReadFileAsync(ApiCall call)
    {
        using var body = new JsonBody(call);
        try
        {
            await body.ReceiveAdminAsync(anyType: true);
        }
        catch (ProblemException large) when (large.Status == StatusCodes.Status413PayloadTooLarge)
        {
            // A part of a file would plan to prune the rest.
            throw new ProblemException(large.Status, large.Code, large.Message, "Run 'broker apply' for this file.");
        }

        return InputText.Decode(body.Bytes.ToArray(), "the file");
    }

    private static SetupScope ScopeOf(string? prefix, string? only) =>
        ScopeOptions.Parse(prefix?.Split(',', StringSplitOptions.TrimEntries) ?? [], only is null ? [] : [only]);
}
