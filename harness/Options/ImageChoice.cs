using System.Text.RegularExpressions;
using Testbed.Faults;
using Testbed.Harness.Clusters.Containers;
using Testbed.Harness.Stores;
using Testbed.Harness.Stores.External;
using static Testbed.Harness.UsageException;

namespace Testbed.Harness.Options;

/// <summary>Decides whether a store runs from its official image, and applies <c>--image-tag</c>.</summary>
internal static partial class ImageChoice
{
    public static readonly ValueForm<string> Form = Forms.Of(
        "TAG", text => IsValid(text) ? text : throw Forms.Wrong(text, "is not an image tag such as 17 or postgres:17"));

    /// <summary>Returns true if the text has the form NAME:TAG.</summary>
    public static bool IsTaggedName(string text) => IsValid(text) && ImageName.Split(text).Tag is not null;

    /// <summary>Returns the store as it runs with these options. Throws <see cref="UsageException"/>.</summary>
    public static SystemDescription SystemOf(RunSpec spec)
    {
        var system = spec.Get(Flags.Strategy);
        var isDocker = spec.Get(Flags.Cluster) == ClusterKind.Docker;
        if (isDocker && OfficialImages.Has(system) && NeedsOfficialImage(system, spec))
        {
            system = new ExternalSystem(OfficialImages.Of(system.Name));
        }
        else if (spec.Get(Flags.Cluster) != ClusterKind.Attach)
        {
            system = system.WithLogin();
        }

        if (spec.Get(Flags.ImageTag) is not { } image)
        {
            return system;
        }

        ThrowIf(!isDocker, "an image tag needs nodes that the harness starts in Docker; use --cluster docker", Flags.ImageTag);
        ThrowIf(spec.Has(Flags.NodeImage), "the image tag already chooses the image; omit --node-image", Flags.NodeImage);
        var isOnlyTag = !image.AsSpan().ContainsAny(':', '/');
        var usual = system.Launcher.Image;
        var pulled = system.WithImage(isOnlyTag && usual is not null ? $"{ImageName.Split(usual).Repository}:{image}" : image)
            ?? throw new UsageException($"{system.Name} has no published image; name a store, such as postgres", Flags.ImageTag);
        ThrowIf(isOnlyTag && usual is null, $"the description of {system.Name} names no image; write NAME:{image}", Flags.ImageTag);
        return pulled;
    }

    /// <summary>Returns false if the user's image, or one made of the installed program, can run the store.</summary>
    private static bool NeedsOfficialImage(SystemDescription system, RunSpec spec)
    {
        if (spec.Has(Flags.ImageTag) || !system.Launcher.RunsInContainers)
        {
            return true;
        }

        var isChosen = spec.Has(Flags.NodeImage) || spec.Has(Flags.NodeProgram);
        return !isChosen && (!OperatingSystem.IsLinux() || system.Launcher.Missing is not null);
    }

    private static bool IsValid(string text) => Reference().IsMatch(text);

    [GeneratedRegex(@"^(?!.*\.\.)[A-Za-z0-9][A-Za-z0-9_.:/@-]{0,400}(?<![:/@])\z")]
    private static partial Regex Reference();
}
