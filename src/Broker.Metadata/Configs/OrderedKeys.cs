namespace Broker.Metadata;

/// <summary>
/// Which of the records that are placed by their key stay in the <see cref="OrderedPartitions"/>. The numbers are sent
/// in Metadata responses.
/// </summary>
internal enum OrderedKeys
{
    None = 0,
    WithGroupId = 1,
    All = 2,
}
