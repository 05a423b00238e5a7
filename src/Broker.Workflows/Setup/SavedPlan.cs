using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup;

/// <summary>
/// A reviewed plan. It holds the setup file and the options, so it is applied by planning again, and only if that
/// gives the same changes in the same cluster.
/// </summary>
/// <param name="Format">Its key tells a saved plan from a setup file.</param>
/// <param name="Source">The setup file's path, which password files are relative to.</param>
/// <param name="Changes">One text for each change, with its values, its losses and the id of its topic.</param>
internal sealed partial record SavedPlan(
    [property: JsonPropertyName(SavedPlan.FormatKey)] int Format,
    string ClusterId,
    string[] Changes,
    SavedOptions Options,
    string Source,
    string Text)
{
    private const string FormatKey = "savedPlan";
    private const int CurrentFormat = 1;

    public static async Task SaveAsync(SetupPlan plan, string text, string path)
    {
        string source = plan.File.Path == SetupFile.NameOf("-") ? plan.File.Path : Path.GetFullPath(plan.File.Path);
        if (source == Path.GetFullPath(path))
            throw new UsageException($"--save-plan {path} would overwrite the setup file; choose another name");
        SavedPlan saved = new(
            CurrentFormat, await plan.Cluster.IdAsync(), await DescribeAsync(plan), SavedOptions.Of(plan),
            source, text);
        byte[] bytes = JsonSerializer.SerializeToUtf8Bytes(saved, PlanJson.Default.SavedPlan);
        if (bytes.Length > SetupFile.MaxBytes)
            throw new UsageException($"the saved plan would exceed {SetupFile.MaxBytes >> 20} MiB; split the file");

        // RabbitMQ's definitions contain password hashes.
        FileStreamOptions options = new() { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        await using var file = new FileStream(path, options);
        await file.WriteAsync(bytes);
    }

    /// <summary>Null if the text is not a saved plan.</summary>
    public static SavedPlan? Parse(string path, string text)
    {
        if (!HasFormatKey(text))
            return null;
        try
        {
            if (JsonSerializer.Deserialize(text, PlanJson.Default.SavedPlan) is { Format: CurrentFormat } saved)
                return saved;
        }
        catch (JsonException)
        {
            // The parser's message would quote the setup file.
        }

        throw new UsageException($"{path}: the saved plan is incomplete, or from a newer `broker`; save it again");
    }

    /// <summary>Throws unless the new plan has the saved changes, or none because they were all made.</summary>
    public async Task RequireMatchAsync(SetupPlan plan, string path)
    {
        const string Remedy = "nothing was changed; save and review a new plan";
        if (await plan.Cluster.IdAsync() is var id && id != ClusterId)
            throw new UsageException($"{path} was saved for cluster {ClusterId}, and this is {id}; {Remedy}");
        string[] now = await DescribeAsync(plan);
        if (now is [] || now.SequenceEqual(Changes))
            return;
        throw new UsageException(
        [
            .. Changes.Except(now).Take(10).Select(change => $"only in the saved plan: {change}"),
            .. now.Except(Changes).Take(10).Select(change => $"only in the current plan: {change}"),
            $"the cluster has changed since {path} was saved; {Remedy}",
        ]);
    }

    private static bool HasFormatKey(string text)
    {
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text));
        try
        {
            while (reader.Read())
            {
                if (reader is { CurrentDepth: 1, TokenType: JsonTokenType.PropertyName }
                    && reader.ValueTextEquals(FormatKey))
                {
                    return true;
                }
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // It is YAML, or the setup file's reader reports the mistake.
        }

        return false;
    }

    private static async Task<string[]> DescribeAsync(SetupPlan plan)
    {
        List<string> changes = [];
        foreach (Change change in plan.Changes)
        {
            // A topic that was deleted and created again has other records.
            string? name = change.Losses.Any() ? (await change.Kind.ProposeAsync(plan, change))?.Name : null;
            TopicState? topic = name is null ? null : (await plan.Cluster.TopicsAsync()).GetValueOrDefault(name);
            StringBuilder text = new($"{change.Action.ToString().ToLowerInvariant()} {change}");
            text.Append(topic is null ? "" : $" (id {topic.Id})");
            foreach ((string key, string? from, string? to) in change.Differences)
                text.Append($"; {key}: {from ?? "unset"} -> {to ?? "unset"}");
            changes.Add($"{text}{string.Concat(change.Losses.Select(loss => $"; {loss}"))}");
        }

        return [.. changes.Order(StringComparer.Ordinal)];
    }

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        WriteIndented = true,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true)]
    [JsonSerializable(typeof(SavedPlan))]
    private sealed partial class PlanJson : JsonSerializerContext;
}

/// <summary>The <see cref="PlanOptions"/> that come from the command line.</summary>
/// <param name="AcceptDataLoss">The losses of the reviewed plan.</param>
internal sealed record SavedOptions(
    string[] Prefixes, string[] Only, bool Prune, bool ConvertTopics, string[] RotatePasswords, string[] AcceptDataLoss)
{
    public static SavedOptions Of(SetupPlan plan) => new(
        plan.Options.Scope.Prefixes, Array.ConvertAll(plan.Options.Scope.Only, kind => kind.Section),
        plan.Options.Prune, plan.Options.ConvertsTopics, plan.Options.Rotate, [.. plan.LossNames]);

    public PlanOptions ApplyTo(PlanOptions given) => given with
    {
        Scope = new(Prefixes, Array.FindAll(ResourceKinds.All, kind => Only.Contains(kind.Section))),
        Prune = Prune,
        ConvertsTopics = ConvertTopics,
        Rotate = RotatePasswords,
        Consent = given.Consent.With(AcceptDataLoss),
    };
}
