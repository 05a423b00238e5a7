using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.HttpApi.Queues;
using Broker.HttpApi.RaftState;
using Broker.HttpApi.Records;
using Broker.HttpApi.Runbooks;
using Broker.HttpApi.SignIn;
using Broker.HttpApi.Subjects;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Connections;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Admin.Replicas;
using Broker.Protocol.Admin.Restoring;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Broker.HttpApi;

/// <summary>Reading is strict: a misspelled or repeated field is an error, not a silent default.</summary>
[JsonSourceGenerationOptions(
    Converters = [typeof(UtcTimeConverter)],
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    AllowDuplicateProperties = false,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    MaxDepth = JsonBody.MaxDepth)]
[JsonSerializable(typeof(bool?))]
[JsonSerializable(typeof(long?))]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(SessionInfo))]
[JsonSerializable(typeof(ClusterInfo))]
[JsonSerializable(typeof(HealthInfo))]
[JsonSerializable(typeof(Runbook))]
[JsonSerializable(typeof(CanStopInfo))]
[JsonSerializable(typeof(DrainInfo))]
[JsonSerializable(typeof(TopicRestoreRequest))]
[JsonSerializable(typeof(TopicRestorePlan))]
[JsonSerializable(typeof(ListRestoresResponse))]
[JsonSerializable(typeof(LinkList))]
[JsonSerializable(typeof(Page<TopicInfo>))]
[JsonSerializable(typeof(Page<PartitionInfo>))]
[JsonSerializable(typeof(NewTopic))]
[JsonSerializable(typeof(CreatedTopic))]
[JsonSerializable(typeof(TopicChange))]
[JsonSerializable(typeof(NewRecords))]
[JsonSerializable(typeof(ProduceResult))]
[JsonSerializable(typeof(RecordPage))]
[JsonSerializable(typeof(PurgeRequest))]
[JsonSerializable(typeof(PurgeResult))]
[JsonSerializable(typeof(ConfigList))]
[JsonSerializable(typeof(ConfigChange))]
[JsonSerializable(typeof(GroupPage))]
[JsonSerializable(typeof(GroupInfo))]
[JsonSerializable(typeof(Page<GroupOffset>))]
[JsonSerializable(typeof(DeletedOffsets))]
[JsonSerializable(typeof(ResetRequest))]
[JsonSerializable(typeof(ResetResult))]
[JsonSerializable(typeof(Page<ReassignmentInfo>))]
[JsonSerializable(typeof(NewReassignment))]
[JsonSerializable(typeof(NewReplication))]
[JsonSerializable(typeof(ReplicationChange))]
[JsonSerializable(typeof(ConnectionPage))]
[JsonSerializable(typeof(ClosedConnection))]
[JsonSerializable(typeof(BalancerInfo))]
[JsonSerializable(typeof(BalancerChange))]
[JsonSerializable(typeof(Page<UserInfo>))]
[JsonSerializable(typeof(NewPassword))]
[JsonSerializable(typeof(Page<Acl>))]
[JsonSerializable(typeof(AclList))]
[JsonSerializable(typeof(Page<EntityQuotas>))]
[JsonSerializable(typeof(Page<TeamInfo>))]
[JsonSerializable(typeof(NewTeamLimits))]
[JsonSerializable(typeof(Page<ProtectionInfo>))]
[JsonSerializable(typeof(DryRunRequest))]
[JsonSerializable(typeof(ReviewChangesResponse))]
[JsonSerializable(typeof(TrimQueueResponse))]
[JsonSerializable(typeof(Page<VirtualHostDefinition>))]
[JsonSerializable(typeof(Page<ExchangeDefinition>))]
[JsonSerializable(typeof(Page<QueueDefinition>))]
[JsonSerializable(typeof(Page<BindingDefinition>))]
[JsonSerializable(typeof(Page<PolicyDefinition>))]
[JsonSerializable(typeof(PolicyEffect))]
[JsonSerializable(typeof(Declared))]
[JsonSerializable(typeof(NewMessage))]
[JsonSerializable(typeof(MessageRoute))]
[JsonSerializable(typeof(NewQueue))]
[JsonSerializable(typeof(CreatedQueue))]
[JsonSerializable(typeof(QueueInfo))]
[JsonSerializable(typeof(QueueChange))]
[JsonSerializable(typeof(JobPage))]
[JsonSerializable(typeof(Protocol.Admin.Tracing.TracePage))]
[JsonSerializable(typeof(WaitingLetters))]
[JsonSerializable(typeof(QueuePurge))]
[JsonSerializable(typeof(PurgeJobsResponse))]
[JsonSerializable(typeof(QueueRelease))]
[JsonSerializable(typeof(ReleaseJobsResponse))]
[JsonSerializable(typeof(ReceiveRequest))]
[JsonSerializable(typeof(ReceiveResult))]
[JsonSerializable(typeof(AcknowledgeRequest))]
[JsonSerializable(typeof(RedriveRequest))]
[JsonSerializable(typeof(RedriveResult))]
[JsonSerializable(typeof(Page<SubjectSummary>))]
[JsonSerializable(typeof(Page<VersionSummary>))]
[JsonSerializable(typeof(VersionDetail))]
[JsonSerializable(typeof(SchemaUses))]
[JsonSerializable(typeof(NewVersion))]
[JsonSerializable(typeof(RegistrationResult))]
[JsonSerializable(typeof(SignInMethods))]
[JsonSerializable(typeof(SignInRequest))]
[JsonSerializable(typeof(SignInStart))]
[JsonSerializable(typeof(SignInGrant))]
[JsonSerializable(typeof(SignInTokens))]
internal sealed partial class ApiJson : JsonSerializerContext
{
    /// <summary>With the server's options, which do not escape quotes and non-ASCII letters.</summary>
    public static JsonTypeInfo<T> ForResponse<T>(HttpContext http) => (JsonTypeInfo<T>)http.RequestServices
        .GetRequiredService<IOptions<JsonOptions>>().Value.SerializerOptions.GetTypeInfo(typeof(T));
}
