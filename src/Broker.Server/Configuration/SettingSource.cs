using System.Text.Json;

namespace Broker.Server.Configuration;

/// <summary>Reads settings from a file, the environment and the command line. Checks only the syntax.</summary>
internal static class SettingSource
{
    private const string VariablePrefix = "BROKER__";

    /// <summary>Each unknown key is compared with all known ones, to suggest a correction.</summary>
    private const int MaxFileSettings = 2000;

    /// <summary>The items of a list, such as listeners, are checked against each other.</summary>
    private const int MaxListItems = 5000;

    /// <summary>Every key repeats the names of the objects around it, which multiplies long names.</summary>
    private const int MaxPrefixLength = 256;

    private static readonly JsonDocumentOptions JsonForm = new()
    {
        CommentHandling = JsonCommentHandling.Skip,
        AllowTrailingCommas = true,
        MaxDepth = 64,
    };

    /// <summary>Reads JSON or Java properties, depending on the file's extension and first character.</summary>
    public static IReadOnlyList<SettingText> FromFile(
        string name, string content, SettingErrors errors, List<string> warnings)
    {
        bool isJson = name.EndsWith(".json", StringComparison.OrdinalIgnoreCase)
            || content.TrimStart() is ['{' or '[' or '/', ..];
        IReadOnlyList<SettingText> settings =
            isJson ? FromJson(name, content, errors) : PropertiesFile.Parse(name, content, errors, warnings);
        if (settings.Count <= MaxFileSettings && settings.Sum(each => each.Value.AsSpan().Count(',')) < MaxListItems)
            return settings;

        errors.Add($"{name}: more than {MaxFileSettings} settings or {MaxListItems} list items; "
            + "check that it is a broker's configuration.");
        return [];
    }

    /// <summary>Nested objects become dotted keys, and an array becomes a comma-separated list.</summary>
    public static IReadOnlyList<SettingText> FromJson(string origin, string json, SettingErrors errors)
    {
        OrderedDictionary<string, SettingText> found = [];
        try
        {
            using JsonDocument document = JsonDocument.Parse(json, JsonForm);
            if (document.RootElement.ValueKind != JsonValueKind.Object)
                errors.Add($"{origin}: expected a JSON object, found {document.RootElement.ValueKind}.");
            else
                Flatten("", document.RootElement, origin, found, errors);
        }
        catch (JsonException broken)
        {
            errors.Add($"{origin}: invalid JSON at line {broken.LineNumber + 1}, "
                + $"column {broken.BytePositionInLine + 1}. Check quotes, commas and backslashes. "
                + $"Values may be nested {JsonForm.MaxDepth} deep.");
        }
        catch (InvalidOperationException)
        {
            errors.Add($"{origin}: invalid JSON: a string contains an unpaired surrogate.");
        }

        return [.. found.Values];
    }

    /// <summary>
    /// <c>BROKER__NUM_PARTITIONS</c> is <c>num.partitions</c>; any run of underscores stands for a dot.
    /// </summary>
    public static IReadOnlyList<SettingText> FromEnvironment(IEnumerable<KeyValuePair<string, string>> variables)
    {
        var found = new List<SettingText>();
        foreach ((string name, string value) in variables.OrderBy(pair => pair.Key, StringComparer.Ordinal))
        {
            if (!name.StartsWith(VariablePrefix, StringComparison.Ordinal))
                continue;

            string[] words = name[VariablePrefix.Length..].ToLowerInvariant()
                .Split('_', StringSplitOptions.RemoveEmptyEntries);
            found.Add(new SettingText(string.Join('.', words), value, $"environment variable {name}"));
        }

        return found;
    }

    /// <summary><c>--num.partitions=3</c> or <c>--num.partitions 3</c>.</summary>
    public static IReadOnlyList<SettingText> FromArguments(IReadOnlyList<string> arguments, SettingErrors errors)
    {
        var found = new List<SettingText>();
        for (int i = 0; i < arguments.Count; i++)
        {
            string argument = arguments[i];
            int equals = argument.IndexOf('=', StringComparison.Ordinal);
            if (!argument.StartsWith("--", StringComparison.Ordinal))
                errors.Add($"command line: invalid argument '{argument}'; expected: --key=value or --key value.");
            else if (equals >= 0)
            {
                string key = argument[..equals];
                found.Add(new SettingText(key[2..], argument[(equals + 1)..], $"command line {key}"));
            }
            else if (i + 1 < arguments.Count)
                found.Add(new SettingText(argument[2..], arguments[++i], $"command line {argument}"));
            else
                errors.Add($"command line: {argument} has no value.");
        }

        return found;
    }

    private static void Flatten(
        string prefix, JsonElement value, string origin, OrderedDictionary<string, SettingText> found,
        SettingErrors errors)
    {
        if (prefix.Length > MaxPrefixLength)
        {
            errors.Add($"{origin}: the key that starts with '{prefix[..40]}' is too long for a setting.");
            return;
        }

        foreach (JsonProperty property in value.EnumerateObject())
        {
            string key = prefix + property.Name;
            if (property.Value.ValueKind == JsonValueKind.Object)
                Flatten(key + ".", property.Value, origin, found, errors);
            else if (found.ContainsKey(key))
                errors.Add(key, $"duplicate key in {origin}.");
            else if (property.Value.ValueKind != JsonValueKind.Null)
                found.Add(key, new SettingText(key, TextOf(property.Value), origin));
        }
    }

    private static string TextOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => value.GetString()!,
        JsonValueKind.Array => string.Join(',', value.EnumerateArray().Select(TextOf)),
        JsonValueKind.True => "true",
        JsonValueKind.False => "false",
        _ => value.GetRawText(),
    };
}
