using Broker.Metadata;
using Broker.Server.Configuration;
using static Broker.Cli.Tests.Reference.Markdown;

namespace Broker.Cli.Tests.Reference;

/// <summary>Every config of a topic and of a group.</summary>
internal static class ConfigPages
{
    public static string Topics(TopicConfigDefaults defaults) => Blocks(
        """
        # Topic configs

        Set these with `broker topic create` or `broker topic alter`, as in `-c retention.ms=86400000`. Where a
        [broker setting](settings.md) is named, it sets the default. [Kafka compatibility](compatibility.md#configs)
        lists the differences from Kafka.
        """,
        TableOf(TopicConfigTable.All, defaults.Find));

    public static string Groups() => Blocks(
        """
        # Group configs

        Set these with `kafka-configs --entity-type groups`, in a [setup file](../operate/setup-files.md), or for a
        share group with `broker queue configure`. Where a [broker setting](settings.md#groups-and-queues) is named, it
        sets the default. The brokers' `group.*.min.*` and `group.*.max.*` settings narrow the allowed values.

        [Queues](../develop/queues.md), their dead-letter groups and durable [AMQP subscriptions](../develop/amqp.md)
        have other defaults. [Kafka compatibility](compatibility.md#configs) lists the differences from Kafka.
        """,
        TableOf(GroupConfigTable.All, name => Settings.All.FirstOrDefault(each => each.Key == $"group.{name}")));

    private static string TableOf(
        IEnumerable<TopicConfigDefinition> configs, Func<string, SettingDefinition?> settingOf) => Table(
            ["config", "default", "allowed", "meaning"],
            from config in configs.OrderBy(each => each.Name, StringComparer.Ordinal)
            let setting = settingOf(config.Name)
            let meaning = config.Documentation + (setting is null ? "" : $"\nBroker setting: {Code(setting.Key)}.")
            select new[] { Code(config.Name), Code(setting?.Default ?? config.Default), config.Allowed, meaning });
}
