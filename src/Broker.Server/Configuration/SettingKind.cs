using System.Globalization;
using Broker.Model;

namespace Broker.Server.Configuration;

/// <summary>Creates settings of each value type, with a parser and a matching description of allowed values.</summary>
internal static class SettingKind
{
    public static Setting<int> Integer(string key, int? @default, int min, int max, string meaning) =>
        new(key, @default?.ToString(CultureInfo.InvariantCulture), Range(min, max), meaning,
            text => TryInteger(text, min, max, out long value) ? (int)value : null);

    public static Setting<long> Long(string key, long @default, long min, long max, string meaning) =>
        new(key, @default.ToString(CultureInfo.InvariantCulture), Range(min, max), meaning,
            text => TryInteger(text, min, max, out long value) ? value : null);

    public static Setting<TimeSpan> Milliseconds(string key, long @default, long min, long max, string meaning) =>
        new(key, @default.ToString(CultureInfo.InvariantCulture), Range(min, max), meaning,
            text => TryInteger(text, min, max, out long value) ? TimeSpan.FromMilliseconds(value) : null);

    public static Setting<bool> Flag(string key, bool @default, string meaning) =>
        new(key, @default ? "true" : "false", "true, false", meaning,
            text => bool.TryParse(text, out bool value) ? value : null);

    /// <summary>A flag whose default depends on the cluster's history. <see cref="FlagOrNull"/> reads it.</summary>
    public static Setting<string> FlagOrAuto(string key, string meaning) =>
        new(key, "auto", "true, false, auto", meaning,
            text => text == "auto" || FlagOrNull(text) is not null ? text : null);

    public static bool? FlagOrNull(string? text) => bool.TryParse(text, out bool value) ? value : null;

    public static Setting<string> Text(string key, string? @default, string allowed, string meaning) =>
        new(key, @default, allowed, meaning, text => @default is null && text.Length == 0 ? null : text);

    /// <summary>One of an enum's names, in lower case.</summary>
    public static Setting<T> Choice<T>(string key, T @default, string meaning)
        where T : struct, Enum =>
        new(key, NameOf(@default), string.Join(", ", Enum.GetValues<T>().Select(NameOf)), meaning,
            text => Enum.GetValues<T>().Where(each => NameOf(each) == text).Cast<object?>().FirstOrDefault());

    /// <summary>A non-empty list of distinct known names, in order of preference.</summary>
    public static Setting<IReadOnlyList<string>> Names(
        string key, string @default, IReadOnlyList<string> known, string meaning) =>
        new(key, @default, $"a list of {string.Join(", ", known)}, none twice", meaning,
            text => NamesOrNull(text, known));

    public static Setting<string> Choice(string key, string @default, string[] allowed, string meaning) =>
        new(key, @default, string.Join(", ", allowed), meaning, text => allowed.Contains(text) ? text : null);

    public static Setting<HostAndPort?> Address(string key, string? @default, string meaning) =>
        new(key, @default, @default?.Length == 0 ? "host:port, or empty" : "host:port", meaning,
            text => text.Length == 0 && @default?.Length == 0 ? NoAddress : AddressOrNull(text));

    public static Setting<IReadOnlyList<MetadataVoter>> Voters(string key, string meaning) =>
        new(key, null, "a list of id@host:port, no id twice", meaning, VotersOrNull);

    /// <summary>The parsed value of an optional address that is empty. Null would mean invalid.</summary>
    internal static readonly object NoAddress = new();

    public static string Range(long min, long max) => string.Create(CultureInfo.InvariantCulture, $"{min} to {max}");

    public static bool TryInteger(string text, long min, long max, out long value) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out value)
        && value >= min && value <= max;

    private static object? AddressOrNull(string text) =>
        HostAndPort.TryParse(text, out HostAndPort address) ? address : null;

    private static string NameOf<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();

    private static string[]? NamesOrNull(string text, IReadOnlyList<string> known)
    {
        string[] names = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return names.Length > 0 && names.Distinct().Count() == names.Length && names.All(known.Contains) ? names : null;
    }

    private static IReadOnlyList<MetadataVoter>? VotersOrNull(string text)
    {
        var voters = new List<MetadataVoter>();
        foreach (string item in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (!MetadataVoter.TryParse(item, out MetadataVoter? voter) || voters.Exists(other => other.Id == voter.Id))
                return null;

            voters.Add(voter);
        }

        return voters.Count == 0 ? null : voters;
    }
}
