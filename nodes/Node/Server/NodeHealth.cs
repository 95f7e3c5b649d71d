using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.HealthCheck;
using Testbed.Protos.V1;

namespace Testbed.Node.Server;

/// <summary>
/// The gRPC health service. It reports each advertised service by name, and the whole node under the empty name.
/// </summary>
internal sealed class NodeHealth : HealthServiceImpl
{
    public NodeHealth() => SetServing(false);

    public static IReadOnlyList<ServiceDescriptor> Services { get; } =
        [.. TestbedReflection.Descriptor.Services, Health.Descriptor];

    public void SetServing(bool serves)
    {
        foreach (var name in Services.Select(service => service.FullName).Prepend(""))
        {
            SetStatus(name, serves
                ? HealthCheckResponse.Types.ServingStatus.Serving : HealthCheckResponse.Types.ServingStatus.NotServing);
        }
    }

    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        request.Service.Length == 0 || Services.Any(service => service.FullName == request.Service)
            ? base.Check(request, context)
            : throw new RpcException(new Status(StatusCode.NotFound, $"unknown service '{request.Service}'"));
}
