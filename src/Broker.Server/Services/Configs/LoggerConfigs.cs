using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Server.Configuration.Live;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Services.Configs;

/// <summary>This broker's log levels as a config resource (KIP-412). Changes last until the broker restarts.</summary>
internal sealed class LoggerConfigs(LoggerLevels? levels, BrokerId self)
{
    /// <summary>Kafka's names, indexed by <see cref="LogLevel"/>.</summary>
    private static readonly string[] Names = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"];

    public IEnumerable<ConfigEntry> Entries => (levels?.Describe() ?? []).Select(logger => new ConfigEntry(
        logger.Name,
        TopicConfigType.String,
        null,
        [new ConfigSynonym(logger.Name, Names[(int)logger.Level], ConfigSynonym.OnLogger)],
        IsReadOnly: false));

    /// <summary>Null if the resource name is this broker's id.</summary>
    public string? CheckResource(string name) =>
        BrokerConfigRequest.ReadBroker(name, out BrokerId broker) is null && broker == self
            ? null
            : $"This is broker {self}, not '{name}'. Send logger requests to the broker that they name.";

    /// <summary>Applies all of the changes, or none.</summary>
    public (ErrorCode, string?) Alter(ConfigResource resource, bool validateOnly)
    {
        if (resource.ReplacesAll)
            return (ErrorCode.InvalidRequest, "Log levels can only be changed with IncrementalAlterConfigs.");
        if (CheckResource(resource.Name) is { } otherBroker)
            return (ErrorCode.InvalidRequest, otherBroker);

        string[] known = [.. Entries.Select(entry => entry.Name)];
        foreach (ConfigChange change in resource.Changes)
        {
            if (Check(change, known) is { } error)
                return error;
        }

        foreach (ConfigChange change in validateOnly ? [] : resource.Changes)
            levels!.Set(change.Name, change.Operation == ConfigOperation.Set ? Parse(change.Value) : null);
        return (ErrorCode.None, null);
    }

    private static (ErrorCode, string)? Check(ConfigChange change, string[] known) => change.Operation switch
    {
        ConfigOperation.Append or ConfigOperation.Subtract =>
            (ErrorCode.InvalidRequest, "A log level can only be set or deleted."),
        _ when !known.Contains(change.Name) =>
            (ErrorCode.InvalidConfig, $"There is no logger '{change.Name}'. Loggers: {string.Join(", ", known)}."),
        ConfigOperation.Delete when change.Name == LoggerLevels.Root =>
            (ErrorCode.InvalidRequest, "The root logger's level can be set, but not deleted."),
        ConfigOperation.Set when Parse(change.Value) is null =>
            (ErrorCode.InvalidConfig, $"'{change.Value}' is not a log level. Use one of {string.Join(", ", Names)}."),
        _ => null,
    };

    private static LogLevel? Parse(string? name) =>
        Array.IndexOf(Names, name?.Trim().ToUpperInvariant()) is >= 0 and int level ? (LogLevel)level : null;
}
