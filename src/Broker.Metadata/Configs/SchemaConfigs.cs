using System.Collections.Immutable;

namespace Broker.Metadata;

/// <summary>The topic configs that validate records against the schema registry.</summary>
internal static class SchemaConfigs
{
    public const string Key = "key";
    public const string Value = "value";

    private const string StrategyPackage = "io.confluent.kafka.serializers.subject.";

    public static readonly ImmutableArray<TopicConfigDefinition> Definitions = [.. Of(Key), .. Of(Value)];

    /// <param name="part"><see cref="Key"/> or <see cref="Value"/>.</param>
    public static SchemaRule Read(IReadOnlyDictionary<string, string> configs, string part) => new(
        configs.GetValueOrDefault(LevelName(part)) switch
        {
            "payload" => SchemaValidation.Payload,
            "id" => SchemaValidation.Id,
            _ => configs.GetValueOrDefault(FlagName(part)) == "true" ? SchemaValidation.Id : SchemaValidation.None,
        },
        ParseStrategy(configs.GetValueOrDefault(StrategyName(part))) ?? SubjectNameStrategy.TopicName);

    private static string LevelName(string part) => part == Key
        ? "broker.key.schema.validation"
        : "broker.value.schema.validation";

    private static string FlagName(string part) => part == Key
        ? "confluent.key.schema.validation"
        : "confluent.value.schema.validation";

    private static string StrategyName(string part) => part == Key
        ? "confluent.key.subject.name.strategy"
        : "confluent.value.subject.name.strategy";

    private static SubjectNameStrategy? ParseStrategy(string? text) => text switch
    {
        "TopicNameStrategy" or StrategyPackage + "TopicNameStrategy" => SubjectNameStrategy.TopicName,
        "RecordNameStrategy" or StrategyPackage + "RecordNameStrategy" => SubjectNameStrategy.RecordName,
        "TopicRecordNameStrategy" or StrategyPackage + "TopicRecordNameStrategy" => SubjectNameStrategy.TopicRecordName,
        _ => null,
    };

    private static TopicConfigDefinition[] Of(string part) =>
    [
        TopicConfigDefinition.Choice(
            LevelName(part),
            ["none", "id", "payload"],
            $"What the broker checks of each record's {part}: 'id', that its schema id is registered under its "
            + "subject; 'payload', also that the data conforms to that schema.").Keeps,
        TopicConfigDefinition.Flag(FlagName(part), false, $"If true, {LevelName(part)} is at least 'id'.").Keeps,
        TopicConfigDefinition.Custom(
            StrategyName(part),
            TopicConfigType.String,
            StrategyPackage + "TopicNameStrategy",
            "TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy, with or without Confluent's package",
            text => ParseStrategy(text) is not null,
            $"How schema validation names the subject of a record's {part}.").Keeps,
    ];
}
