using Broker.Server.Partitions;

namespace Broker.Server.Routing.Schemas;

/// <summary>What the broker needs from the extension that is its schema registry.</summary>
internal interface ISchemaRegistry
{
    /// <summary>Where clients reach the REST API; null without a listener.</summary>
    Uri? Url { get; }

    /// <summary>Null until the extension has started. It keeps working during a controlled shutdown.</summary>
    ISchemaValidator? Validator { get; }

    /// <summary>Null until the extension has started.</summary>
    ISubjectRestorer? Subjects { get; }
}
