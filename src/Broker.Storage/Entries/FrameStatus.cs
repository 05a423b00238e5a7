namespace Broker.Storage;

/// <summary>The result of parsing a frame.</summary>
internal enum FrameStatus
{
    Ok,

    /// <summary>The available bytes end before the frame does.</summary>
    Incomplete,

    /// <summary>The length is impossible, or the checksum does not match.</summary>
    Corrupt,

    /// <summary>The checksum matches, but the kind is unknown: a newer version wrote the frame.</summary>
    UnknownKind,
}
