using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using Broker.Client.Hosting.Processing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting;

/// <summary>Finds configuration that binds without an error, but does not mean what it seems to.</summary>
internal static class ConfigurationCheck
{
    /// <summary>The durations of an options type that the binder reads in an unexpected unit.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = OptionSource.TypesAreKept)]
    public static IEnumerable<(string Key, string Problem)> AmbiguousDurations(IConfiguration section, Type options)
    {
        foreach (PropertyInfo property in options.GetProperties(BindingFlags.Public | BindingFlags.Instance))
        {
            IConfigurationSection entry = section.GetSection(property.Name);
            Type type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
            if (type == typeof(TimeSpan) && AmbiguityOf(entry.Value) is { } problem)
                yield return (entry.Path, problem);
            foreach (var nested in entry.GetChildren().Any() ? AmbiguousDurations(entry, type) : [])
                yield return nested;
        }
    }

    /// <summary>Null unless the text is a duration without seconds, or with days in the place of hours.</summary>
    public static string? AmbiguityOf(string? text)
    {
        if (!TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out TimeSpan value) || value == TimeSpan.Zero)
            return null;
        string? meaning = text.Split(':') switch
        {
            [_] => $"{value.Days} days",
            [_, _] => $"{value.TotalMinutes} minutes",
            [var hours, _, _] when value.Days > 0 && !hours.Contains('.') => $"{value.Days} days",
            _ => null,
        };
        return meaning is null ? null : $"is '{text}', which means {meaning}; write hh:mm:ss, as 00:00:00.005 for 5 ms";
    }

    /// <summary>Only a warning: several applications may share one file.</summary>
    public static void WarnOfUnusedSections(IConfigurationSection handlers, ICollection<string> groups, ILogger log)
    {
        string known = groups.Count == 0 ? "none is registered" : $"the groups are {string.Join(", ", groups)}";
        foreach (IConfigurationSection child in handlers.GetChildren())
        {
            // A colon in a group's name nests its section.
            if (!groups.Any(group => group.Split(':')[0].Equals(child.Key, StringComparison.OrdinalIgnoreCase)))
                log.SuspectConfiguration(child.Path, $"is ignored: no such handler has this group; {known}");
        }
    }
}
